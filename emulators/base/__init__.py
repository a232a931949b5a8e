"""What all layers share: errors and whom they blame, limits of input, and writing files."""
