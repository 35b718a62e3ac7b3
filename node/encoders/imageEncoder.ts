/** Embeds an image as a transformer's class token, or as the mean of a convolutional network's last map. */
import { Tensor } from "onnxruntime-node";
import type { Graph } from "./graph.ts";
import type { ImageRecipe } from "./recipe.ts";

/** Builds the function that embeds the result of `decodeImage`. Its own result is not normalized. */
export function imageEncoder(
	graph: Graph,
	{ output, pixels, mean, deviation }: Pick<ImageRecipe, "output" | "pixels" | "mean" | "deviation">,
): (rgb: Uint8Array) => Promise<Float64Array> {
	const area = pixels * pixels;
	return async (rgb) => {
		const planes = new Float32Array(3 * area);
		for (let channel = 0; channel < 3; channel++)
			for (let i = 0; i < area; i++)
				planes[channel * area + i] = (rgb[3 * i + channel]! / 255 - mean[channel]!) / deviation[channel]!;

		const input = new Tensor("float32", planes, [1, 3, pixels, pixels]);
		const { values, shape } = await graph.run({ [graph.inputs[0]!]: input }, output);
		if (shape.length < 4) return Float64Array.from(values.subarray(0, shape.at(-1)));

		const sums = new Float64Array(shape[1]!);
		const places = values.length / sums.length;
		for (let i = 0; i < values.length; i++) sums[Math.floor(i / places)]! += values[i]!;
		return sums;
	};
}
