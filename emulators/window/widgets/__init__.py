"""Small widgets, colors and painting, which all views share."""
