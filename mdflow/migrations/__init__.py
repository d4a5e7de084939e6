"""What earlier releases stored, in today's terms. The reader of each kind of file calls its migration once."""
