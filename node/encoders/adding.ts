/** Makes an encoder from the files of a model in Hugging Face's layout, and tries it once. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import { MAX_PIXELS, MIN_PIXELS, NEWEST_RULES } from "../../src/data/features/embeddedColumns.ts";
import { closing } from "../../src/resources.ts";
import { orIfAbsent } from "../files.ts";
import { weightFilesOf, withWeightsInside } from "./externalWeights.ts";
import { type Graph, openGraph } from "./graph.ts";
import { imageEncoder } from "./imageEncoder.ts";
import {
	type EncoderFiles,
	MODEL_FILE,
	RECIPE_FILE,
	type Recipe,
	recipeSchema,
	sha256Hex,
	TOKENIZER_CONFIG_FILE,
	TOKENIZER_FILE,
} from "./recipe.ts";
import { textEncoder } from "./textEncoder.ts";

/** Returns a model's file by its path, or undefined if it has none. */
export type ModelFiles = (path: string) => Promise<Buffer | undefined>;

interface Made {
	readonly recipe: Recipe;
	readonly files: EncoderFiles;
}

const PREPROCESSOR_FILE = "preprocessor_config.json";
/** Sentence encoders are trained on short texts, and attention takes quadratic time. */
const MAX_WINDOW_TOKENS = 256;

/** The outputs that can hold an embedding, the best first. */
const OUTPUTS = {
	text: ["sentence_embedding", "text_embeds", "last_hidden_state", "token_embeddings"],
	image: ["image_embeds", "last_hidden_state", "pooler_output", "logits"],
};

const side = z.union([
	z.int(),
	z.object({ height: z.int() }).transform(({ height }) => height),
	z.object({ shortest_edge: z.int() }).transform(({ shortest_edge }) => shortest_edge),
]);
const perChannel = z.tuple([z.number(), z.number(), z.number()]);
const preprocessorSchema = z.object({
	size: side,
	crop_size: side.nullish(),
	do_normalize: z.boolean().default(true),
	image_mean: perChannel,
	image_std: perChannel,
});

export function filesInFolder(folder: string): ModelFiles {
	return (path) => readFile(join(folder, path)).catch(orIfAbsent(undefined));
}

/**
 * @param name the model's name or folder, for errors
 * @param pixels replaces the size of images that the model states
 * @throws AlthingError `encoder.unusable`, and the errors of `read`
 */
export async function makeEncoder(name: string, read: ModelFiles, pixels?: number): Promise<Made> {
	try {
		const copied = await read(RECIPE_FILE);
		const made = copied ? await copyOf(copied, read) : await derived(read, pixels);
		if (pixels !== undefined && (made.recipe.kind !== "image" || made.recipe.pixels !== pixels))
			throw new Error("--pixels does not apply to this model.");
		return made;
	} catch (cause) {
		if (cause instanceof AlthingError) throw cause;
		const why = cause instanceof z.ZodError ? z.prettifyError(cause) : (cause as Error).message;
		throw new AlthingError(
			"encoder.unusable",
			`${name} cannot serve as an encoder. ${why}`,
			{ name },
			{ cause },
		);
	}
}

/** Reads a copy of another node's encoder, which keeps its hash. */
async function copyOf(recipeFile: Buffer, read: ModelFiles): Promise<Made> {
	const recipe = recipeSchema.parse(JSON.parse(String(recipeFile)));
	const files = new Map<string, Buffer>();
	for (const [file, digest] of Object.entries(recipe.files)) {
		const bytes = await read(file);
		if (bytes === undefined || sha256Hex(bytes) !== digest)
			throw new Error(`Its ${file} is missing or has changed. Copy the folder again.`);
		if (file === MODEL_FILE && weightFilesOf(bytes).length > 0)
			throw new Error(
				"Its weights are in other files, which its hash does not cover. Add the original model.",
			);
		files.set(file, bytes);
	}
	return { recipe, files };
}

async function derived(read: ModelFiles, pixels: number | undefined): Promise<Made> {
	const preprocessor = await read(PREPROCESSOR_FILE);
	const tokenizer = preprocessor ? undefined : await read(TOKENIZER_FILE);
	if (!preprocessor && !tokenizer)
		throw new Error(`It has neither ${TOKENIZER_FILE} nor ${PREPROCESSOR_FILE}. Check the name.`);
	const model = await readModel(read);

	const files = new Map([[MODEL_FILE, model]]);
	if (tokenizer) {
		files.set(TOKENIZER_FILE, tokenizer);
		files.set(TOKENIZER_CONFIG_FILE, (await read(TOKENIZER_CONFIG_FILE)) ?? Buffer.from("{}"));
	}
	await using graph = closing(await openGraph(model));
	const rules = preprocessor ? await imageRules(graph, preprocessor, pixels) : await textRules(graph, files);
	const digests = Object.fromEntries([...files].map(([file, bytes]) => [file, sha256Hex(bytes)]));
	return { recipe: recipeSchema.parse({ ...rules, files: digests }), files };
}

/** Returns the model as one file, so that its hash covers all of its weights. */
async function readModel(read: ModelFiles): Promise<Buffer> {
	for (const folder of ["onnx/", ""]) {
		const model = await read(folder + MODEL_FILE);
		if (model !== undefined) return withWeightsInside(model, (location) => read(folder + location));
	}
	throw new Error(
		`It has no ${MODEL_FILE}. Convert it with \`optimum-cli export onnx --task feature-extraction --model NAME FOLDER\`, and add that folder.`,
	);
}

async function textRules(graph: Graph, files: EncoderFiles) {
	const { model_max_length: stated } = JSON.parse(String(files.get(TOKENIZER_CONFIG_FILE)));
	const windowTokens = Math.min(MAX_WINDOW_TOKENS, stated ?? MAX_WINDOW_TOKENS);
	const rules = { kind: "text", version: 1, output: outputOf(graph, OUTPUTS.text), windowTokens };
	const tried = await textEncoder(graph, files, rules)("a ".repeat(windowTokens - 2));
	return { ...rules, width: tried.length };
}

async function imageRules(graph: Graph, preprocessor: Buffer, chosenPixels: number | undefined) {
	const stated = preprocessorSchema.parse(JSON.parse(String(preprocessor)));
	const pixels = chosenPixels ?? stated.crop_size ?? stated.size;
	if (pixels < MIN_PIXELS || pixels > MAX_PIXELS)
		throw new Error(`Choose a size of ${MIN_PIXELS} to ${MAX_PIXELS} with --pixels.`);
	const rules = {
		kind: "image",
		version: NEWEST_RULES,
		output: outputOf(graph, OUTPUTS.image),
		pixels,
		mean: stated.do_normalize ? stated.image_mean : perChannel.parse([0, 0, 0]),
		deviation: stated.do_normalize ? stated.image_std : perChannel.parse([1, 1, 1]),
	};
	const tried = await imageEncoder(graph, rules)(new Uint8Array(3 * pixels * pixels));
	return { ...rules, width: tried.length };
}

function outputOf({ outputs }: Graph, known: readonly string[]): string {
	const output = known.find((name) => outputs.includes(name));
	if (output !== undefined) return output;
	throw new Error(`Its graph has none of the outputs ${known.join(", ")}.`);
}
