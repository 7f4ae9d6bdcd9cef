"""PatchObject: a proposed patch, reduced to exact operations on allowed fields."""
