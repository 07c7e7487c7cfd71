# Usage: perl assemble.pl NEW-FILE
# Writes the disk image that the layers beside this script describe, in block image format 1.
# It is stored in every snapshot, so that restic and Perl are enough to restore one.
use strict;
use Fcntl;
my ($BLOCK, $INDEX_ENTRY) = (4096, 12);
sysopen(my $image, shift // '', O_WRONLY | O_CREAT | O_EXCL) or die "name a new file: $!\n";
chdir($0 =~ s{[^/]*$}{.}r) or die $!;
open(my $manifest, '<', 'image.json') or die "image.json: $!";
my ($bytes) = <$manifest> =~ /"bytes":(\d+)/ or die "image.json: the size is missing";
for my $name (sort glob '*/*.index') {
  open(my $index, '<:raw', $name) or die "$name: $!";
  open(my $data, '<:raw', $name =~ s/index$/data/r) or die "$name: $!";
  while (read $index, my $entry, $INDEX_ENTRY) {
    read($data, my $block, $BLOCK) == $BLOCK or die "$name: its data is incomplete";
    sysseek($image, $BLOCK * unpack('V', $entry), 0) && syswrite($image, $block) == $BLOCK or die $!;
  }
}
truncate($image, $bytes) && close($image) or die $!;
