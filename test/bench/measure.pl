#!/usr/bin/perl
# measure.pl PROGRAM ARGUMENT…: runs the program once and discards its stdout. Prints wall time and CPU time (user and
# system, including children) in microseconds, peak memory in KiB, and the exit code.
# This is Perl because Node has no wait4. Perl is part of every Debian and is small compared with the measured programs.
use strict;
use warnings;

my %calls = (x86_64 => { wait4 => 61, clock => 228 }, aarch64 => { wait4 => 260, clock => 113 });
my ($machine) = `uname -m` =~ /(\w+)/;
my $call = $calls{$machine} or die "no system calls known of $machine\n";

my $began = now();
my $pid = fork() // die "fork: $!\n";
if ($pid == 0) {
    open(STDIN, '<', '/dev/null') or die;
    open(STDOUT, '>', '/dev/null') or die;
    exec { $ARGV[0] } @ARGV or die "$ARGV[0]: $!\n";
}
my ($status, $usage) = (pack('i', 0), "\0" x 144);
syscall($call->{wait4}, $pid, $status, 0, $usage) == $pid or die "wait4: $!\n";
my $wall = now() - $began;
my ($user, $user_part, $system, $system_part, $peak) = unpack('q5', $usage);
my $processor = ($user + $system) * 1_000_000 + $user_part + $system_part;
my $raw = unpack('i', $status);
printf "%d %d %d %d\n", $wall, $processor, $peak, $raw & 127 ? 128 + ($raw & 127) : $raw >> 8;

sub now {
    my $time = "\0" x 16;
    syscall($call->{clock}, 1, $time) == 0 or die "clock_gettime: $!\n";
    my ($seconds, $nanoseconds) = unpack('q2', $time);
    return $seconds * 1_000_000 + int($nanoseconds / 1000);
}
