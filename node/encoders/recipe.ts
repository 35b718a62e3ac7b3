/** An encoder's recipe: everything that decides an embedding. A schema pins the SHA-256 of the recipe's file. */
import { createHash } from "node:crypto";
import { z } from "zod";
import { MAX_EMBEDDING_WIDTH, MAX_PIXELS, MIN_PIXELS } from "../../src/data/features/embeddedColumns.ts";

export const RECIPE_FILE = "encoder.json";
export const MODEL_FILE = "model.onnx";
export const TOKENIZER_FILE = "tokenizer.json";
export const TOKENIZER_CONFIG_FILE = "tokenizer_config.json";

/** The Python script of an export. It follows a recipe as the node does. */
export const PREDICT_SCRIPT = new URL("./predict.py", import.meta.url);

const digest = z.string().regex(/^[0-9a-f]{64}$/);
const perChannel = z.tuple([z.number(), z.number(), z.number()]);

const common = {
	/** The graph's output that holds the embedding. */
	output: z.string(),
	width: z.int().min(2).max(MAX_EMBEDDING_WIDTH),
};

export const recipeSchema = z.discriminatedUnion("kind", [
	z.strictObject({
		kind: z.literal("text"),
		/** Names the rules of textEncoder.ts. Other rules need another number. */
		version: z.literal(1),
		...common,
		/** The most tokens of one run, with the special ones. */
		windowTokens: z.int().min(8),
		files: z.strictObject({
			[MODEL_FILE]: digest,
			[TOKENIZER_FILE]: digest,
			[TOKENIZER_CONFIG_FILE]: digest,
		}),
	}),
	z.strictObject({
		kind: z.literal("image"),
		/** Names the rules of imageEncoder.ts, resizing.ts and formats/. They differ in formats/deepSamples.ts. */
		version: z.literal([1, 2]),
		...common,
		/** The side of the square to which an image is resized. */
		pixels: z.int().min(MIN_PIXELS).max(MAX_PIXELS),
		/** A channel's values are divided by 255, and then standardized with these. */
		mean: perChannel,
		deviation: perChannel,
		files: z.strictObject({ [MODEL_FILE]: digest }),
	}),
]);
export type Recipe = z.infer<typeof recipeSchema>;
export type TextRecipe = Extract<Recipe, { kind: "text" }>;
export type ImageRecipe = Extract<Recipe, { kind: "image" }>;

/** An encoder's files by name. */
export type EncoderFiles = ReadonlyMap<string, Buffer>;

/** Returns the contents of {@link RECIPE_FILE}. The keys have the order of {@link recipeSchema}. */
export function recipeBytes(recipe: Recipe): Buffer {
	return Buffer.from(`${JSON.stringify(recipeSchema.parse(recipe), null, "\t")}\n`);
}

export function sha256Hex(bytes: Uint8Array): string {
	return createHash("sha256").update(bytes).digest("hex");
}
