/** Dropout masks. */
import { forEachChunk } from "../../crypto/masking/maskStream.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import type { Layer } from "./layers.ts";
import type { Model } from "./model.ts";
import { dropoutSizes } from "./shapes.ts";

/**
 * Draws fresh masks for one step, one per dropout layer in order. Each has `rows` x values entries that are 0
 * with the layer's dropout rate and 1 / (1 - rate) otherwise. Masks are independent across examples, so
 * clipping still bounds each example's contribution. Privacy does not depend on their randomness.
 */
export function drawDropoutMasks(model: Model, rows: number): Float32Array[] {
	const rates = dropoutRates(model.layers);
	return dropoutSizes(model).map((values, i) => {
		const rate = rates[i]!;
		const mask = new Float32Array(rows * values);
		const threshold = rate * 2 ** 32;
		forEachChunk(mask.length, randomBytes(32), (offset, words) => {
			for (let j = 0; j < words.length; j++) mask[offset + j] = words[j]! < threshold ? 0 : 1 / (1 - rate);
		});
		return mask;
	});
}

function dropoutRates(layers: readonly Layer[]): number[] {
	return layers.flatMap((layer) => {
		if (layer.kind === "residual") return dropoutRates(layer.layers);
		return layer.kind === "dropout" ? [layer.rate] : [];
	});
}
