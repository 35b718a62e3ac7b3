/** The files included in every model export. */
import { toHex } from "../../crypto/encoding/cbor.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import { type ModelCard, type ModelCardFacts, modelCardJson } from "../../src/learning/formats/modelCard.ts";
import type { ModelArtifact } from "../api/jobs/models.ts";
import { signatureFiles } from "../threshold/signatureFiles.ts";
import { drawCardPictures } from "./report/sections.ts";

export const BINARY = "application/octet-stream";
export const CARD_FILE = "model-card.md";
export const SVG = "image/svg+xml";

export function textFile(name: string, mediaType: string, content: string): ModelArtifact {
	return { name, mediaType, bytes: new TextEncoder().encode(content) };
}

/** Returns each file's hex SHA-256, by name. */
export function hashesOf(files: readonly ModelArtifact[]): Record<string, string> {
	return Object.fromEntries(files.map(({ name, bytes }) => [name, toHex(sha256(bytes))]));
}

/** Returns the pictures of the model's performance, if it has any. */
export function qualityFiles(facts: Pick<ModelCardFacts, "reporting">): ModelArtifact[] {
	return drawCardPictures(facts).map(([name, svg]) => textFile(name, SVG, svg));
}

/** Returns the card as Markdown and JSON, plus the federation's signature if it exists. */
export function cardFiles(card: ModelCard<object>, markdown: string): ModelArtifact[] {
	return [
		textFile(CARD_FILE, "text/markdown; charset=utf-8", markdown),
		textFile("model-card.json", "application/json", modelCardJson(card)),
		...(card.signature === undefined ? [] : signatureFiles(card.signature)),
	];
}
