/** Stored embeddings, and members on another release, rely on the tokens that release 0.4.0 computed. */
import { expect, it } from "vitest";
import { windowsOf } from "#node/encoders/textEncoder.ts";

it("lowercases a capital sigma at the end of a word to a final sigma", () => {
	const rules = {
		version: "1.0",
		added_tokens: [],
		post_processor: null,
		decoder: null,
		normalizer: { type: "BertNormalizer", clean_text: true, strip_accents: null, lowercase: true },
		pre_tokenizer: { type: "BertPreTokenizer" },
		model: { type: "WordPiece", unk_token: "[UNK]", vocab: { "[UNK]": 0, a: 1, οδος: 2, οδοσ: 3 } },
	};
	const files = new Map([
		["tokenizer.json", Buffer.from(JSON.stringify(rules))],
		["tokenizer_config.json", Buffer.from("{}")],
	]);
	expect(windowsOf(files, 16)("ΟΔΟΣ")).toEqual([[2]]);
});
