"""``python -m generators.crds``: regenerate the files in crds/."""

from generators.crds.files import files

if __name__ == "__main__":
    for file, text in files().items():
        file.write_text(text, encoding="utf-8")
