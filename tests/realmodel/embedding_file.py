"""`python embedding_file.py FILE`: a small embedding model as llama.cpp reads it. It runs where `gguf_file.py` does.

How words that go on (`##ing`) and those that begin are told apart, and what is left out, is what llama.cpp's own
conversion/bert.py does.
"""

import json
import sys
from pathlib import Path

import gguf
from gguf_file import tensors
from huggingface_hub import hf_hub_download

MODEL = "sentence-transformers/all-MiniLM-L6-v2"
_FILES = ("config.json", "tokenizer.json", "tokenizer_config.json", "model.safetensors")
_UNUSED = ("embeddings.position_ids", "pooler.dense.weight", "pooler.dense.bias")


def write(folder: Path, file: Path) -> None:
    config = json.loads((folder / "config.json").read_text())
    writer = gguf.GGUFWriter(file, gguf.MODEL_ARCH_NAMES[gguf.MODEL_ARCH.BERT])
    writer.add_context_length(config["max_position_embeddings"])
    writer.add_embedding_length(config["hidden_size"])
    writer.add_block_count(config["num_hidden_layers"])
    writer.add_feed_forward_length(config["intermediate_size"])
    writer.add_head_count(config["num_attention_heads"])
    writer.add_layer_norm_eps(config["layer_norm_eps"])
    writer.add_causal_attention(False)
    writer.add_pooling_type(gguf.PoolingType.MEAN)
    writer.add_file_type(gguf.LlamaFileType.ALL_F32)
    writer.add_token_type_count(config["type_vocab_size"])
    _add_words(writer, folder)
    names = gguf.get_tensor_name_map(gguf.MODEL_ARCH.BERT, config["num_hidden_layers"])
    for name, found in tensors(folder / "model.safetensors"):
        if name not in _UNUSED:
            writer.add_tensor(names.get_name(name, try_suffixes=(".weight", ".bias")), found)
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()


def _add_words(writer: gguf.GGUFWriter, folder: Path) -> None:
    known = json.loads((folder / "tokenizer.json").read_text())
    special = {one["content"] for one in known["added_tokens"]}
    words = sorted(known["model"]["vocab"], key=known["model"]["vocab"].__getitem__)
    writer.add_tokenizer_model("bert")
    writer.add_token_list([word if word in special else _told_apart(word) for word in words])
    writer.add_token_types([gguf.TokenType.CONTROL if word in special else gguf.TokenType.NORMAL for word in words])
    gguf.SpecialVocab(folder).add_to_gguf(writer, quiet=True)


def _told_apart(word: str) -> str:
    return word[2:] if word.startswith("##") else f"\u2581{word}"


if __name__ == "__main__":
    got = [Path(hf_hub_download(MODEL, name)) for name in _FILES]
    write(got[0].parent, Path(sys.argv[1]))
