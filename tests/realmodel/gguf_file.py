"""`python gguf_file.py FILE`: a small chat model as llama.cpp reads it. It runs where `gguf` and `huggingface_hub` are.

Its publisher has it as safetensors only. Which tensor has which name, and how rows of `q` and `k` are ordered, is what
llama.cpp's own convert_hf_to_gguf.py does for LlamaForCausalLM; the format of safetensors is that of
https://huggingface.co/docs/safetensors.
"""

import json
import sys
from collections.abc import Iterator
from pathlib import Path

import gguf
import numpy as np
from huggingface_hub import hf_hub_download

MODEL = "HuggingFaceTB/SmolLM2-135M-Instruct"
_FILES = ("config.json", "tokenizer.json", "tokenizer_config.json", "model.safetensors")
_SPLITS_WORDS_LIKE = "smollm"
_MATRICES = gguf.GGMLQuantizationType.Q8_0


def write(folder: Path, file: Path) -> None:
    config = json.loads((folder / "config.json").read_text())
    writer = gguf.GGUFWriter(file, gguf.MODEL_ARCH_NAMES[gguf.MODEL_ARCH.LLAMA])
    heads, layers = config["num_attention_heads"], config["num_hidden_layers"]
    writer.add_context_length(config["max_position_embeddings"])
    writer.add_embedding_length(config["hidden_size"])
    writer.add_block_count(layers)
    writer.add_feed_forward_length(config["intermediate_size"])
    writer.add_head_count(heads)
    writer.add_head_count_kv(config["num_key_value_heads"])
    writer.add_rope_freq_base(config["rope_theta"])
    writer.add_rope_dimension_count(config["hidden_size"] // heads)
    writer.add_layer_norm_rms_eps(config["rms_norm_eps"])
    writer.add_file_type(gguf.LlamaFileType.MOSTLY_Q8_0)
    _add_words(writer, folder)
    names = gguf.get_tensor_name_map(gguf.MODEL_ARCH.LLAMA, layers)
    for name, found in tensors(folder / "model.safetensors"):
        known = names.get_name(name, try_suffixes=(".weight",))
        if found.ndim == 1:
            writer.add_tensor(known, found)
            continue
        if ".q_proj." in name or ".k_proj." in name:
            count = heads if ".q_proj." in name else config["num_key_value_heads"]
            found = found.reshape(count, 2, -1, found.shape[1]).swapaxes(1, 2).reshape(found.shape)
        writer.add_tensor(known, gguf.quantize(found, _MATRICES), raw_dtype=_MATRICES)
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()


def _add_words(writer: gguf.GGUFWriter, folder: Path) -> None:
    known = json.loads((folder / "tokenizer.json").read_text())
    special = {one["content"] for one in known["added_tokens"]}
    words = sorted(known["model"]["vocab"], key=known["model"]["vocab"].__getitem__)
    writer.add_tokenizer_model("gpt2")
    writer.add_tokenizer_pre(_SPLITS_WORDS_LIKE)
    writer.add_token_list(words)
    writer.add_token_types([gguf.TokenType.CONTROL if word in special else gguf.TokenType.NORMAL for word in words])
    gguf.SpecialVocab(folder, load_merges=True).add_to_gguf(writer, quiet=True)


def tensors(file: Path) -> Iterator[tuple[str, np.ndarray]]:
    """As 32-bit numbers; a bfloat16 is the upper half of one. Whole numbers are left out."""
    raw = np.memmap(file, mode="r")
    begin = 8 + int(raw[:8].view("<u8")[0])
    for name, about in json.loads(bytes(raw[8:begin])).items():
        if name == "__metadata__":
            continue
        first, last = about["data_offsets"]
        content = bytes(raw[begin + first : begin + last])
        if about["dtype"] == "BF16":
            content = (np.frombuffer(content, "<u2").astype("<u4") << 16).tobytes()
        elif about["dtype"] != "F32":
            assert about["dtype"] == "I64", about
            continue
        yield name, np.frombuffer(content, "<f4").reshape(about["shape"])


if __name__ == "__main__":
    got = [Path(hf_hub_download(MODEL, name)) for name in _FILES]
    write(got[0].parent, Path(sys.argv[1]))
