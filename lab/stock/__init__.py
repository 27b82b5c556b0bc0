"""What makes a node a stock server: the accounts of Debian's installer, and a BMC that its own system can reach."""
