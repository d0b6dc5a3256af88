// Runs before each test file: the programs that tests start must not inherit the colour settings of the test runner.
delete process.env.FORCE_COLOR;
delete process.env.NO_COLOR;
