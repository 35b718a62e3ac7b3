import { Tensor } from "onnxruntime-node";
import { expect, test } from "vitest";
import { GraphEmitter } from "#src/learning/engine/emitter/graphEmitter.ts";
import { encodeOnnxModel } from "#src/learning/engine/onnxProtobuf.ts";
import { createSession } from "#src/learning/engine/onnxSession.ts";

const vectors = (...names: string[]) => names.map((name) => ({ name, shape: [2] }));

async function run(ops: GraphEmitter, ...names: string[]): Promise<number[][]> {
	const outputs = vectors(...names);
	const graph = {
		nodes: ops.nodesFor(outputs),
		initializers: ops.initializers,
		inputs: vectors("x"),
		outputs,
	};
	const session = await createSession(encodeOnnxModel({ name: "test", ...graph }), 1);
	const results = await session.run({ x: new Tensor("float32", [2, 3], [2]) });
	await session.release();
	return names.map((name) => [...(results[name]!.data as Float32Array)]);
}

test("an output may be an input, another output, or what another is computed from", async () => {
	const ops = new GraphEmitter();
	const square = ops.multiply("x", "x");
	const outputs = { square, again: square, sum: ops.add(square, "x"), same: "x" };
	for (const [name, value] of Object.entries(outputs)) ops.expose(value, name);
	expect(await run(ops, ...Object.keys(outputs))).toEqual([
		[4, 9],
		[4, 9],
		[6, 12],
		[2, 3],
	]);
});

test("a graph has only the nodes that its outputs need", () => {
	const ops = new GraphEmitter();
	const square = ops.multiply("x", "x");
	ops.squareRoot(ops.subtract(square, "x"));
	ops.expose(ops.add(square, "x"), "y");
	expect(ops.nodesFor(vectors("y")).map(({ opType }) => opType)).toEqual(["Mul", "Add"]);
});

test("an output that nothing computes is refused", async () => {
	await expect(run(new GraphEmitter(), "y")).rejects.toThrow();
});
