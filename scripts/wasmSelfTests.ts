/**
 * The self-test of each WebAssembly kernel: fixed inputs, and a call to every exported function. `npm run
 * wasm` records the result next to the bytes, and crypto/kernels/wasmModule.ts checks it on a node. Each
 * kernel's own tests establish that it is correct. Memory addresses are documented at the top of each .wat
 * file.
 */
import { createHash } from "node:crypto";

type Range = readonly [at: number, sizeBytes: number];

/** Builds the steps for `selfTestAnswer`. The outputs are read after every call. */
function selfTest(outputs: readonly Range[], ...steps: readonly string[]): string {
	const reads = outputs.map(([at, sizeBytes]) => `read ${at} ${sizeBytes}`);
	return steps.flatMap((step) => (step.startsWith("write ") ? [step] : [step, ...reads])).join(";");
}

function write(at: number, values: ArrayBufferView): string {
	return `write ${at} ${Buffer.from(values.buffer, values.byteOffset, values.byteLength).toString("base64")}`;
}

/** Writes pseudorandom 64-bit words, each masked. */
function fill(at: number, sizeBytes: number, mask = 2n ** 64n - 1n): string {
	const bytes = createHash("shake256", { outputLength: sizeBytes }).update(`${at} ${sizeBytes}`).digest();
	return write(
		at,
		new BigUint64Array(new Uint8Array(bytes).buffer).map((word) => word & mask),
	);
}

const hex = (text: string) => Buffer.from(text, "hex");
const bitsOf = (single: number) => new Int32Array(Float32Array.of(single).buffer)[0]!;
const doubles = (count: number, scale: number) =>
	Float64Array.from({ length: count }, (_, i) => (i - 3.5) * scale);

/** Maps a row with one curve, one category and one plain input, first with and then without a missing value. */
function rowVectors(): string {
	const [row, curve, inputs, table, vectors, out] = [256, 320, 512, 576, 1024, 2048];
	const fields = Array.from({ length: 14 }, (_, i) => [8 * i, out + 64 * (i % 2), 64, 0]);
	return selfTest(
		[[out, 256]],
		write(0, doubles(32, 0.1)),
		write(row, Float32Array.of(0.3, 1, 0, 1, 0.7)),
		write(curve, Int32Array.of(row, row + 4)),
		write(curve + 16, Float32Array.of(-0.4, -0.2, 0, 0.2, 0.4, 0.6, 0.8, Number.NaN)),
		write(curve + 48, Float64Array.of(...doubles(8, 0.2), ...doubles(8, 0).fill(5))),
		write(inputs, Int32Array.of(row + 8, 2, 11, row + 16, 13)),
		write(table, Int32Array.of(vectors, 64, out, 128)),
		write(vectors, Int32Array.from(fields.flat())),
		write(
			640,
			Int32Array.of(curve, inputs - 16, inputs, inputs + 12, inputs + 20, 768, table, table + 16, out + 192),
		),
		...["map 640", write(row + 4, Float32Array.of(0)), "map 640"],
		...[`multiply 0 40 64 16 ${out}`, `multiply 0 40 64 24 ${out}`, `square 8 48 ${out}`],
	);
}

/** Tests a field on 16 elements, including p - 1 and 0. */
function field(words: 1 | 2, bits: number): string {
	const [left, right, total, stride] = [0, 32768, 294912, 8 * words];
	const top = 2n ** BigInt(bits % 64) - 1n;
	const ends = BigUint64Array.from(words === 1 ? [top - 1n, 0n] : [2n ** 64n - 2n, top, 0n, 0n]);
	return selfTest(
		[[total, 16 * stride]],
		...[left, right].flatMap((at) => [fill(at, 16 * stride, top), write(at, ends)]),
		...["add", "subtract", "multiply", "multiplyAdd"].map((name) => `${name} 16 ${stride}`),
		"squareRepeatedly 16 3",
		"multiplyMatrices 4 4 4",
		"splitBits 4 5 4",
		"shiftRight 16 7",
		write(left, doubles(16, 2 ** 50)),
		"fromDoubles 16",
		write(left, Int32Array.of(3, 0, 5, -1)),
		`addBits 2 ${8 * stride} ${8 * stride} ${words === 1 ? top : -1n}n ${top}n`,
		fill(left, 16 * stride),
		"reduceBits 16",
		"countUnreduced 16",
	);
}

function gates(): string {
	const [bits, blocks, once, twice, table] = [65536, 131072, 196608, 262144, 327680];
	// Labels have no memory of their own until the memory grows.
	const [a, b, to] = [1024, 1056, 1088];
	return selfTest(
		[
			[blocks, 128],
			[once, 4096],
			[table, 64],
			[to, 32],
		],
		...[fill(0, 16), write(bits, Uint8Array.of(1, 0)), fill(once, 128), fill(twice, 128), fill(a, 64)],
		`xor ${a} ${b} ${to} 2`,
		...[`not ${a} ${to} 2`, `choose ${a} ${to} 2`, `clearColours ${b} ${to} 2`],
		...["layOutPairs", "layOut"].map((name) => `${name} ${a} ${b} 0 2`),
		...["tweakPairs", "tweak"].map((name) => `${name} 7 2`),
		...["garble", "evaluate"].map((name) => `${name} ${a} ${b} ${to} 0 0 2`),
		fill(bits, 16),
		`addToSums ${a} 2`,
	);
}

function residues(): string {
	const [prime, factor] = [2n ** 50n - 27n, 123456789012345n];
	const inverse = 1 / Number(prime);
	const ratio = Number(factor) * inverse;
	return selfTest(
		[
			[0, 128],
			[131072, 64],
			[196608, 64],
			[262144, 64],
		],
		fill(0, 128),
		`reduce 8 16 ${prime}n ${inverse} ${2 ** 32 * inverse}`,
		`scale 8 16 ${factor}n ${ratio} ${prime}n ${inverse}`,
		"wraps 8 16",
		`accumulate 8 ${factor}n ${ratio} 0.375 ${prime}n ${inverse}`,
	);
}

/** Keyed by the .wat file's path, without the extension. */
export const SELF_TESTS: Readonly<Record<string, string>> = {
	"crypto/kernels/gates": gates(),
	"crypto/kernels/transposition": selfTest(
		[[131584, 512]],
		...Array.from({ length: 32 }, (_, column) => fill(512 + 256 * column, 16)),
		"transpose 1",
	),
	"crypto/kernels/curve25519": selfTest(
		[[8192, 64]],
		"remainder 3 5 7",
		fill(8192, 64),
		"map 1",
		fill(1536, 32, 2n ** 63n - 8n),
		"multiply 1",
		fill(8192, 128),
		"mapElements 1",
		// The scalar l - 1.
		write(1536, hex("ecd3f55c1a631258d69cf7a2def9de1400000000000000000000000000000010")),
		"multiplyElements 1",
		// Only encodings are read, because the two builds may give the same value different limbs.
		...["beginSums", "decodePoint 8256 8192", "addendOf 8416 8256", "addPoint 8256 8256"],
		...["addTo 8256 8416", "encodePoint 8192 8256", "clear 8256 1", "encodePoint 8192 8256"],
		write(8576, Int16Array.of(3, -2)),
		...["sum 8256 8416 8576 8592 1 3 2", "encodePoint 8192 8256"],
		// The scalar l - 1 again.
		write(8192, hex("ecd3f55c1a631258d69cf7a2def9de1400000000000000000000000000000010")),
		...["montgomeryProduct 8224 8192 8224", "addScalars 8192 8192 8224", "writeDigits 8224 2 8192 9 16"],
	),
	"crypto/kernels/p61": field(1, 61),
	"crypto/kernels/p127": field(2, 127),
	"crypto/kernels/gf256Evaluation": selfTest(
		[[64, 32]],
		fill(0, 32),
		fill(256, 128),
		"evaluate 4 32",
		"combine 7",
	),
	"crypto/kernels/maskAddition": selfTest(
		[[0, 64]],
		...[fill(0, 64), fill(65536, 64), "add16 64", "subtract32 64", "subtract16 64", "add32 64"],
		...["add64 64", "subtract32 64", "subtract64 64"],
	),
	"crypto/kernels/residues": residues(),
	"crypto/kernels/ringPackingBits": selfTest(
		[
			[0, 64],
			[65536, 48],
		],
		...[fill(0, 64), "pack 16 13n", "add 16 13", "packBytes 16 3", "addBytes 16 3", "addWide 12"],
	),
	"crypto/kernels/ringProjectionSums": selfTest([[8192, 384]], fill(0, 32), fill(65536, 256), "project 2"),
	"crypto/kernels/subsetLookup": selfTest(
		[[8192, 512]],
		fill(131072, 96),
		fill(65536, 384),
		"subsets 1 2",
		"signs 1 4",
	),
	"src/data/regularRows/regularRows": selfTest(
		[[0, 8]],
		write(16, Buffer.from('a cell of many bytes,1\n"b,""c""",2\r\n"d"e,3\n')),
		"pass 16 59 44 34 2",
		"pass 52 59 44 10 2",
	),
	"src/data/hashing/wordsHash": selfTest(
		[[80, 16]],
		fill(0, 96),
		"hash 1 -2 3 -4 16",
		"hash 1 -2 3 -4 5",
		"hashColumns 1 -2 3 -4 32 3 2",
	),
	"src/learning/engine/sparseUnits": selfTest(
		[[256, 256]],
		write(0, Float32Array.from(doubles(64, 0.3))),
		// A ReLU of the slots at 0 and 128, and then an unbounded unit of that.
		write(512, Int32Array.of(256, bitsOf(5), 0, 2, 0, bitsOf(1.7), 128, bitsOf(-0.6))),
		write(544, Int32Array.of(384, bitsOf(0.1), bitsOf(Number.NEGATIVE_INFINITY), 1, 256, bitsOf(-3))),
		"computeUnits 512 568",
	),
	"src/learning/compression/hadamard": selfTest(
		[
			[0, 65536],
			[67584, 32],
		],
		write(0, Float32Array.from(doubles(16, 70.3))),
		fill(65536, 16),
		fill(69632, 64),
		...["flip 0.75", "transform", "round 16384 65535", "widen 32768 16"],
	),
	"src/learning/vectors/passes": selfTest(
		[
			[0, 128],
			[32768, 64],
		],
		write(0, doubles(16, 0.1)),
		write(32768, Float32Array.from(doubles(16, 0.7))),
		...["finiteSingles 64", "finiteDoubles 128", "add 64", "descend 64 0.3", "blend 64 0.9 0.1"],
		write(0, Float32Array.from(doubles(16, 0.2))),
		"descendSingles 64 0.3",
		write(0, Float64Array.of(Number.POSITIVE_INFINITY)),
		write(32768, Float32Array.of(Number.NEGATIVE_INFINITY)),
		...["finiteSingles 64", "finiteDoubles 128"],
	),
	"src/privacy/kernel/denseUnits": selfTest(
		[[0, 128]],
		...[write(0, doubles(16, 0.1)), "addClipped 128 1 68719476736"],
		...[write(0, doubles(16, 0.2)), "addClipped 128 7 68719476736"],
		...[write(0, Float64Array.of(1, Number.POSITIVE_INFINITY)), "addClipped 128 1 68719476736"],
		...["takeTotals 128", "takeTotals 128"],
	),
	"src/techniques/training/additive/rows/vectors": rowVectors(),
	"src/privacy/samplers/wasmNoise": selfTest(
		[
			[98304, 64],
			[163840, 128],
			[294912, 64],
		],
		// Thresholds and words lie in the first eight columns of the table.
		fill(0, 64, 0xffffffff007fffffn),
		fill(32768, 64, 0x007fffff007fffffn),
		"sample 16 5 1000",
		write(163840, doubles(16, 0.5)),
		"encode 16 6 20 65535",
		"decode 16 0.25",
	),
};
