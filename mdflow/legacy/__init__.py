"""What only older programs and stored runs reach. Nothing new builds on it."""
