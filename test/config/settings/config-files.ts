/** A config file with a cluster of each kind. */
export const file = `default = "lab"

[defaults]
timeout = 30
api = { tunnel = true }

[clusters.prod]
nodes = ["rabbit@mq1", "rabbit@mq2", "rabbit@mq3"]
accept_new_host_keys = true
api = { url = "https://{host}:15671", username = "ops", password_env = "PROD_RMQ", ca = "ca.pem", tunnel = false }
ssh = { user = "deploy", jump = "bastion", sudo = true }

[clusters.prod.node."rabbit@mq3"]
api = { url = "https://10.0.0.3:15671", server_name = "mq3.internal" }
ssh = { host = "10.0.0.3", port = 2222 }

[clusters.lab]
nodes = ["test_rabbit_1@lap", "test_rabbit_2@lap"]
timeout = 5

[clusters.lab.node."test_rabbit_2@lap"]
api = { port = 15673, username = "two" }

[clusters.long]
nodes = ["rabbit@a.example.com", "rabbit@b.example.com"]
api = { username = "ops", password = "s3cret" }

[clusters.box]
nodes = ["rabbit@rabbitmq1", "rabbit@rabbitmq2"]
api = { url = "http://localhost:15672" }
ssh = { exec = ["docker", "exec", "-i", "{short_host}"] }

[clusters.bare]
api = { url = "http://balancer:15672", password_command = ["pass", "rmq"] }
`;

export const twoCalledMq1 = `[clusters.staging]
nodes = ["rabbit@mq1.staging"]
[clusters.prod]
nodes = ["rabbit@mq1.prod"]
`;

export const withoutDefault = file.replace('default = "lab"', '');
