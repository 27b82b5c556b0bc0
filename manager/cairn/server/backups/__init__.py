"""What comes back from the nodes as files: those in backups, and exports. The manager only passes bytes on."""
