# Bunny with its default recovery: a lazy queue with a limit, and two consumers with priorities. Usage: mail.rb worker|sender
require 'bunny'; require 'json'; require 'securerandom'
def note(flow, event, id) = File.write("#{ENV['WORK']}/ledger", JSON.dump(t: Time.now.to_f, flow: "bunny.#{flow}", event:, id:) + "\n", mode: 'a')
$stdout.sync = true
note("#{ARGV[0]}.process", 'start', '')
link = Bunny.new(addresses: ENV.fetch('NODES').split(','), user: 'mail', pass: 'mail', vhost: 'mail').start
queue = ->(ch) { ch.queue('mail', durable: true, arguments: { 'x-queue-mode' => 'lazy' }) }
if ARGV[0] == 'worker'
  [10, 0].each do |priority|
    ch = link.create_channel
    ch.prefetch(5)
    queue.(ch).subscribe(manual_ack: true, arguments: { 'x-priority' => priority }) { |info, _, body| note('mail', 'got', body); ch.ack(info.delivery_tag) }
  end
  sleep
end
ch = link.create_channel
ch.confirm_select
mail, outbox = queue.(ch), ch.queue('outbox', durable: true)
timeouts = 0
loop do
  { 'mail' => mail, 'shovel' => outbox }.each do |flow, target|
    sleep 1
    target.publish(id = SecureRandom.hex, persistent: true)
    ch.wait_for_confirms ? note(flow, 'confirmed', id) : note(flow, 'error', 'nack')
    timeouts = 0
  rescue StandardError => e
    note(flow, 'error', "#{e.class}: #{e.message}")
    # After a recovery, Bunny may get no more confirms although its connection is open.
    exit 1 if e.is_a?(Timeout::Error) && (timeouts += 1) == 3
  end
end
