/** Models in Hugging Face's layout that are small enough to compute by hand. */
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import sharp from "sharp";
import { makeEncoder } from "../../../node/encoders/adding.ts";
import { columnWith, storeEncoder } from "../../../node/encoders/installed.ts";
import { encodeOnnxModel, floatTensor, INT64, onnxNode } from "../../../src/learning/engine/onnxProtobuf.ts";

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

/** An image of one color. */
export function plain(background: string, channels: 3 | 4 = 3) {
	return sharp({ create: { width: 12, height: 5, channels, background } });
}

/** Rounds an embedding to four decimals. */
export function rounded(values: ArrayLike<number>): number[] {
	return Array.from(values, (value) => Math.round(value * 1e4) / 1e4 + 0);
}
