/**
 * Detects, by a trial computation, whether ONNX Runtime has channel-blocked (NCHWc) kernels for this
 * processor.
 */

import { Tensor } from "onnxruntime-node";
import { once } from "#crypto/once.ts";
import type { LayerOf } from "../../layers.ts";
import { sizeOf } from "../../shapes.ts";
import { encodeOnnxModel } from "../onnxProtobuf.ts";
import { createSession } from "../onnxSession.ts";
import { conv2d } from "../rules/convolution.ts";
import { BlockedEmitter } from "./blockedEmitter.ts";
import { GraphEmitter } from "./graphEmitter.ts";

/** The channel block widths: 8 up to AVX2, and 16 with AVX-512. */
const BLOCKS = [8, 16];
const ROWS = 2;
const CHANNELS = 32;
/** Large enough that the per-example gradients are formed explicitly. */
const SIDE = 6;
const TRIAL: LayerOf<"conv2d"> = {
	kind: "conv2d",
	filters: CHANNELS,
	kernelSize: [2, 2],
	strides: [1, 1],
	padding: "same",
	useBias: false,
};
const INPUTS = [
	{ name: "x", shape: [ROWS, CHANNELS, SIDE, SIDE] },
	{ name: "kernel", shape: [2, 2, CHANNELS, CHANNELS] },
];

/**
 * Returns the channel block width at which the blocked kernels exactly match the general ones, if there is
 * one.
 */
export const channelBlock = once<Promise<number | undefined>>(findBlock);

async function findBlock(): Promise<number | undefined> {
	if (process.arch !== "x64") return undefined;
	const expected = await convolved(new GraphEmitter());
	for (const block of BLOCKS) {
		// A runtime that was built without the operators refuses the graph.
		const values = await convolved(new BlockedEmitter(block, ROWS)).catch(() => undefined);
		if (expected.every((value, i) => value === values?.[i])) return block;
	}
	return undefined;
}

/** Runs a forward and backward pass on small integers, whose sums are exact in any order. */
async function convolved(ops: GraphEmitter): Promise<Float32Array> {
	const pass = conv2d(TRIAL, {
		ops,
		shape: [SIDE, SIDE, CHANNELS],
		input: "x",
		parameters: ["kernel"],
		rowsPerExample: 1,
		nextDropoutMask: () => undefined,
	});
	const { input, parameters } = pass.backward("x");
	const results = [pass.output, input(), ...parameters[0]!.sum()].map((result) => ops.reshape(result, [-1]));
	ops.expose(ops.concat(results, 0), "y");
	const { nodes, initializers } = ops;
	const outputs = [{ name: "y", shape: ["values"] }];
	const session = await createSession(
		encodeOnnxModel({ name: "trial", nodes, initializers, inputs: INPUTS, outputs }),
		1,
	);
	try {
		const feeds = INPUTS.map(({ name, shape }) => {
			const values = new Float32Array(sizeOf(shape)).map((_, i) => i % 101);
			return [name, new Tensor("float32", values, shape)] as const;
		});
		return (await session.run(Object.fromEntries(feeds))).y!.data as Float32Array;
	} finally {
		await session.release();
	}
}
