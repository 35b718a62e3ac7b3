/** Embeds a text as the mean of its tokens' outputs, as Sentence-BERT does (Reimers and Gurevych 2019). */
import { Tokenizer } from "@huggingface/tokenizers";
import { Tensor } from "onnxruntime-node";
import type { Graph } from "./graph.ts";
import { type EncoderFiles, type TextRecipe, TOKENIZER_CONFIG_FILE, TOKENIZER_FILE } from "./recipe.ts";

/**
 * Builds the function that returns a text's token ids. A long text becomes several windows of about equal length, each
 * with the special tokens, so that none of it is lost.
 */
export function windowsOf(files: EncoderFiles, windowTokens: number): (text: string) => number[][] {
	const [rules, config] = [TOKENIZER_FILE, TOKENIZER_CONFIG_FILE].map((name) =>
		JSON.parse(String(files.get(name))),
	);
	const tokenizer = new Tokenizer(rules, config);
	const plain = (text: string): number[] => tokenizer.encode(text, { add_special_tokens: false }).ids;

	const [word, framed] = [plain("a"), tokenizer.encode("a").ids as number[]];
	const start = framed.indexOf(word[0]!);
	const [before, after] = [framed.slice(0, start), framed.slice(start + word.length)];
	const room = windowTokens - before.length - after.length;
	return (text) => {
		const ids = plain(text);
		const count = Math.max(1, Math.ceil(ids.length / room));
		const edge = (window: number) => Math.floor((window * ids.length) / count);
		return Array.from({ length: count }, (_, i) => [...before, ...ids.slice(edge(i), edge(i + 1)), ...after]);
	};
}

/** Builds the function that embeds a text. Its result is not normalized. */
export function textEncoder(
	graph: Graph,
	files: EncoderFiles,
	{ output, windowTokens }: Pick<TextRecipe, "output" | "windowTokens">,
): (text: string) => Promise<Float64Array> {
	const windowsIn = windowsOf(files, windowTokens);
	return async (text) => {
		let sums: Float64Array | undefined;
		for (const ids of windowsIn(text)) {
			const { values, shape } = await graph.run(feedsOf(graph, ids), output);
			const width = shape.at(-1)!;
			// A graph that pools by itself yields one row for all tokens.
			const weight = (ids.length * width) / values.length;
			sums ??= new Float64Array(width);
			for (let i = 0; i < values.length; i++) sums[i % width]! += weight * values[i]!;
		}
		return sums!;
	};
}

function feedsOf({ inputs }: Graph, ids: readonly number[]): Record<string, Tensor> {
	const all = { input_ids: ids, attention_mask: ids.map(() => 1), token_type_ids: ids.map(() => 0) };
	return Object.fromEntries(
		Object.entries(all)
			.filter(([name]) => inputs.includes(name))
			.map(([name, values]) => [
				name,
				new Tensor("int64", BigInt64Array.from(values, BigInt), [1, ids.length]),
			]),
	);
}
