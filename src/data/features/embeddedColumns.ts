/** Text and image columns. A frozen public encoder turns each cell into a vector of length 1, its embedding. */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { missingValuesSchema } from "./columnFormat.ts";
import { descriptionKey } from "./descriptions.ts";

export const MAX_EMBEDDING_WIDTH = 4096;

/** Limits the side of an encoder's images. The largest fits in one call to the node. */
export const MIN_PIXELS = 8;
export const MAX_PIXELS = 448;

/** The width of a text column that does not state one. */
export const HASHED_WORDS_WIDTH = 512;

/** Names the rules by which a cell becomes an embedding. Those of a version never change. */
export type RulesVersion = 1 | 2;
export const NEWEST_RULES = 2;

/** A repository on Hugging Face, such as Xenova/all-MiniLM-L6-v2, or a name that an operator chose. */
export const encoderNameSchema = z
	.string()
	.max(128)
	.regex(/^\w[\w.-]*(?:\/\w[\w.-]*)?$/, "must be a name such as Xenova/all-MiniLM-L6-v2");

const pinnedEncoder = z.strictObject({
	name: encoderNameSchema.describe("Name of the encoder, such as Xenova/all-MiniLM-L6-v2."),
	sha256: z
		.string()
		.regex(/^[0-9a-f]{64}$/, "must be 64 hexadecimal digits")
		.describe("Hash of the encoder's weights, tokenizer and preprocessing. `althing encoder ls` shows it."),
});
export type PinnedEncoder = z.infer<typeof pinnedEncoder>;

const width = z.int().gte(2).lte(MAX_EMBEDDING_WIDTH);

export const textColumn = z.strictObject({
	kind: z.literal("text").describe("Free text, such as a note."),
	description: descriptionKey,
	encoder: pinnedEncoder
		.optional()
		.describe("The pretrained encoder. Without this key, the words of a text are hashed."),
	width: width
		.default(HASHED_WORDS_WIDTH)
		.describe("Length of the feature vector that represents each text."),
	version: z
		.literal(NEWEST_RULES)
		.optional()
		.describe(
			"The version of the tokenizer for hashed words. Version 2 also splits Thai, Lao, Khmer and Burmese text, into pairs of adjacent letters. The default is 1.",
		),
	missingValues: missingValuesSchema.optional(),
});

export const imageColumn = z.strictObject({
	kind: z.literal("image").describe("Names of image files, relative to the dataset's folder."),
	description: descriptionKey,
	encoder: pinnedEncoder.describe("The pretrained encoder."),
	width: width.describe("Length of the feature vector that represents each image."),
	pixels: z
		.int()
		.gte(MIN_PIXELS)
		.lte(MAX_PIXELS)
		.describe("Width and height, in pixels, to which the encoder resizes an image."),
	version: z
		.literal(NEWEST_RULES)
		.optional()
		.describe(
			"The version of the image preprocessing. Version 2 rescales each 16-bit image to its own range of intensities. The default is 1.",
		),
	missingValues: missingValuesSchema.optional(),
});

/** A text or image column without its name. */
export type EmbeddedEntry = z.infer<typeof textColumn | typeof imageColumn>;
export type EmbeddedColumn = EmbeddedEntry & { readonly name: string };

export function isEmbedded<Column extends { readonly kind: string }>(
	column: Column,
): column is Extract<Column, { readonly kind: EmbeddedColumn["kind"] }> {
	return column.kind === "text" || column.kind === "image";
}

export function rulesOf({ version }: Pick<EmbeddedEntry, "version">): RulesVersion {
	return version ?? 1;
}

/** Describes a column for people, such as `text, as 384 numbers from Xenova/all-MiniLM-L6-v2`. */
export function embeddingText({ kind, width, encoder }: EmbeddedColumn): string {
	return `${kind}, as ${width} numbers from ${encoder?.name ?? "hashed words"}`;
}

/** @param user what cannot use the column, such as `A study` */
export function cannotEmbed(user: string, { name }: { readonly name: string }): AlthingError {
	return new AlthingError(
		"job.model_mismatch",
		`${user} cannot use column "${name}", which holds text or images. Choose other columns with --features or data.features, or train the default model.`,
		{ column: name },
	);
}

/**
 * Returns the embedding that the code of a text or image cell stands for.
 * @param column the column's name in the schema
 */
export type Embeddings = (column: string, code: number) => Float32Array;
