/** Models in Hugging Face's layout that are small enough to compute by hand. */
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { makeEncoder } from "#node/encoders/adding.ts";
import { encodeSquare } from "#node/encoders/formats/png.ts";
import { columnWith, storeEncoder } from "#node/encoders/installed.ts";
import { encodeOnnxModel, floatTensor, INT64, onnxNode } from "#src/learning/engine/onnxProtobuf.ts";

export type TinyModel = Readonly<Record<string, Buffer>>;

const json = (value: object) => Buffer.from(JSON.stringify(value));
const VOCABULARY = ["[UNK]", "[CLS]", "[SEP]", "a", "pain", "calm"];

/** Its outputs count the words a, pain and calm. A window has six of them. */
export const TEXT_MODEL: TinyModel = {
	"onnx/model.onnx": Buffer.from(
		encodeOnnxModel({
			name: "words",
			nodes: [onnxNode("Gather", ["table", "input_ids"], "last_hidden_state", {})],
			initializers: [
				floatTensor("table", [6, 3], Float32Array.of(...new Array(9).fill(0), 1, 0, 0, 0, 1, 0, 0, 0, 1)),
			],
			inputs: [{ name: "input_ids", type: INT64, shape: ["batch", "tokens"] }],
			outputs: [{ name: "last_hidden_state", shape: ["batch", "tokens", 3] }],
		}),
	),
	"tokenizer_config.json": json({ model_max_length: 8 }),
	"tokenizer.json": json({
		added_tokens: [],
		normalizer: { type: "Lowercase" },
		pre_tokenizer: { type: "BertPreTokenizer" },
		post_processor: { type: "BertProcessing", cls: ["[CLS]", 1], sep: ["[SEP]", 2] },
		decoder: null,
		model: {
			type: "WordPiece",
			unk_token: "[UNK]",
			continuing_subword_prefix: "##",
			max_input_chars_per_word: 100,
			vocab: Object.fromEntries(VOCABULARY.map((word, id) => [word, id])),
		},
	}),
};

/** Its output is the mean color, from -1 to 1. */
export const IMAGE_MODEL: TinyModel = {
	"model.onnx": Buffer.from(
		encodeOnnxModel({
			name: "colors",
			nodes: [onnxNode("Identity", ["pixel_values"], "last_hidden_state", {})],
			initializers: [],
			inputs: [{ name: "pixel_values", shape: ["batch", 3, "height", "width"] }],
			outputs: [{ name: "last_hidden_state", shape: ["batch", 3, "height", "width"] }],
		}),
	),
	"preprocessor_config.json": json({ size: 8, image_mean: [0.5, 0.5, 0.5], image_std: [0.5, 0.5, 0.5] }),
};

/** Adds a model to a folder of encoders. @returns the entry of a column that uses it */
export async function addTiny(folder: string, model: TinyModel) {
	const { recipe, files } = await makeEncoder("tiny", async (path) => model[path]);
	return columnWith(await storeEncoder(folder, `tiny/${recipe.kind}`, recipe, files));
}

export async function writeFiles(
	folder: string,
	files: Readonly<Record<string, Buffer | string>>,
): Promise<string> {
	for (const [name, content] of Object.entries(files)) {
		await mkdir(dirname(join(folder, name)), { recursive: true });
		await writeFile(join(folder, name), content);
	}
	return folder;
}

export const COLORS = { red: [255, 0, 0], lime: [0, 255, 0], blue: [0, 0, 255] } as const;

/** A PNG file of one color. */
export function plainPng(rgb: readonly [number, number, number]): Buffer {
	return encodeSquare(Buffer.alloc(3 * 12 * 12, Uint8Array.from(rgb)), 12);
}

export const RED_JPEG = Buffer.from(
	"/9j/4AAQSkZJRgABAQAAAQABAAD/2wBDAAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQH/2wBDAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQH/wAARCAAIAAgDASIAAhEBAxEB/8QAFQABAQAAAAAAAAAAAAAAAAAAAAn/xAAUEAEAAAAAAAAAAAAAAAAAAAAA/8QAFQEBAQAAAAAAAAAAAAAAAAAACQr/xAAUEQEAAAAAAAAAAAAAAAAAAAAA/9oADAMBAAIRAxEAPwCL4Ap1/D//2Q==",
	"base64",
);

/** Rounds an embedding to four decimals. */
export function rounded(values: ArrayLike<number>): number[] {
	return Array.from(values, (value) => Math.round(value * 1e4) / 1e4 + 0);
}
