#!/usr/bin/env bash
# Compiles ReadStat to WebAssembly, and tabulates its character sets. The results are committed, so that building and
# running Althing need no compiler. Run it on Debian 12 for x64 after changing a file in this folder. It needs Python
# with pip, and gives the same bytes each time.
set -euo pipefail
export LC_ALL=C
cd "$(dirname "$0")/../.."
root=$PWD
here=scripts/readstat
results=node/data/files/statistics/readstat
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

python3 -m pip download --quiet --no-deps --require-hashes --requirement $here/requirements.txt --dest "$work"
tar -xzf "$work"/pyreadstat-*.tar.gz -C "$work" --strip-components 1
python3 -m pip install --quiet --no-compile --no-index --target "$work/zig" "$work"/ziglang-*.whl
cp $here/glue.c $here/zlib.h "$work/src"

(
	cd "$work/src"
	rm readstat_io_unistd.c readstat_writer.c ./*/*_write.c spss/readstat_por{,_parse,_read}.c spss/readstat_zsav_compress.c
	"$work/zig/ziglang/zig" cc -target wasm32-wasi -mexec-model=reactor -O2 -s -fno-strict-aliasing -DHAVE_ZLIB=1 -I. \
		-Wl,--import-memory -Wl,-z,stack-size=8388608 ./*.c ./*/*.c -o "$root/$results/readstat.wasm"
)
chmod 644 $results/readstat.wasm
python3 $here/charsets.py >$results/charsets.json.gz
sha256sum $here/{build.sh,charsets.py,glue.c,requirements.txt,zlib.h} $results/{charsets.json.gz,readstat.wasm} >$here/SHA256SUMS
