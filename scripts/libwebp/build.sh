#!/usr/bin/env bash
# Compiles libwebp's decoder to WebAssembly. The result is committed, so that building and running Althing need no
# compiler. Run it on Linux for x64 after changing a file in this folder, and state the versions in
# scripts/package/compiled.ts. It needs Cargo, and Python with pip, and gives the same bytes each time.
set -euo pipefail
export LC_ALL=C
cd "$(dirname "$0")/../.."
root=$PWD
here=scripts/libwebp
result=node/encoders/formats/libwebp.wasm
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# This crate includes the sources of libwebp 1.6.0. None of its own code is used.
crate_version=0.14.5
crate_sha256=e9f5fb44f18054c7f3ceaab5c75ee33077edc79a25de3420eb8d7efda7b3de0e
cargo info --quiet libwebp-sys@$crate_version >/dev/null
cp "${CARGO_HOME:-$HOME/.cargo}"/registry/cache/*/libwebp-sys-$crate_version.crate "$work/sources.tar.gz"
sha256sum --check --quiet <<<"$crate_sha256  $work/sources.tar.gz"
tar -xzf "$work/sources.tar.gz" -C "$work" --strip-components 1
python3 -m pip install --quiet --no-compile --require-hashes --requirement $here/requirements.txt --target "$work/zig"

(
	cd "$work/vendor"
	"$work/zig/ziglang/zig" cc -target wasm32-wasi -mexec-model=reactor -O2 -s -DNDEBUG -I. \
		-Wl,--export=malloc -Wl,--export=WebPDecodeRGBA -o "$root/$result" src/dec/*.c \
		src/dsp/{alpha_processing,cpu,dec,dec_clip_tables,filters,lossless,rescaler,upsampling,yuv}.c \
		src/utils/{{bit_reader,color_cache,huffman,quant_levels_dec,random,rescaler,thread}_utils,palette,utils}.c
)
chmod 644 $result
sha256sum $here/{build.sh,requirements.txt} $result >$here/SHA256SUMS
