/**
 * The compiled backend: each program becomes one ONNX graph for a fixed batch size, which ONNX
 * Runtime fuses and runs natively. Training needs no training API this way: a step's forward and
 * backward pass is an ordinary inference graph.
 */
import { Tensor } from "onnxruntime-node";
import { toHex } from "#crypto/encoding/cbor.ts";
import { clippingGroups } from "../clipping.ts";
import { type Model, modelHash, outputUnits, parameterCount, parameterLayout } from "../model.ts";
import { dropoutSizes, inputShapeOf } from "../shapes.ts";
import { CompiledGraphs } from "./compiledGraphs.ts";
import { BlockedEmitter } from "./emitter/blockedEmitter.ts";
import { channelBlock } from "./emitter/channelBlock.ts";
import { GraphEmitter } from "./emitter/graphEmitter.ts";
import { encodeOnnxModel, type OnnxValue } from "./onnxProtobuf.ts";
import { createSession } from "./onnxSession.ts";
import type { Backend, ProgramInputs, ProgramKind, ProgramOutputs } from "./operations.ts";
import { buildProgram } from "./programs.ts";

const graphs = new CompiledGraphs();

/** The graphs of a larger model free their memory after each step. They would keep 11 bytes a parameter, to save 7% of the time. */
const MIN_UNPOOLED_PARAMETERS = 2 ** 22;

/** The ONNX file of one program of one model at one batch size, with a float32 input for each tensor. */
function compileProgram(
	ops: GraphEmitter,
	model: Model,
	kind: ProgramKind,
	size: number,
	rowsPerExample: number,
): Uint8Array {
	const slots = parameterLayout(model);
	const masks = dropoutSizes(model).map((values, i) => ({ name: maskName(i), shape: [size, values] }));
	const result = buildProgram(ops, model, kind, {
		features: "features",
		labels: "labels",
		weights: "weights",
		rowsPerExample,
		clippingNorms: "clippingNorms",
		dropoutMasks: kind === "logits" ? [] : masks.map(({ name }) => name),
		parameters: slots.map((slot) => slot.name),
	});
	ops.expose(result.logits, "logits");
	result.gradients.forEach((gradient, i) => {
		ops.expose(gradient, gradientName(i));
	});
	const inputs: OnnxValue[] = [{ name: "features", shape: [size, model.inputs] }];
	const outputs: OnnxValue[] = [
		{ name: "logits", shape: [size, outputUnits(model)] },
		...result.gradients.map((_, i) => ({ name: gradientName(i), shape: slots[i]!.shape })),
	];
	if (kind !== "logits") {
		inputs.push({ name: "labels", shape: [size, 1] }, { name: "weights", shape: [size, 1] }, ...masks);
	}
	if (kind !== "logits" && kind !== "gradient") {
		const groups = clippingGroups(model, kind).length;
		inputs.push({ name: "clippingNorms", shape: [1, groups] });
		outputs.push({ name: "squaredNorms", shape: [size / rowsPerExample, groups] });
		ops.expose(result.squaredNorms!, "squaredNorms");
	}
	return encodeOnnxModel({
		name: kind,
		nodes: ops.nodesFor(outputs),
		initializers: ops.initializers,
		inputs: [...inputs, ...slots.map(({ name, shape }) => ({ name, shape }))],
		outputs,
	});
}

function gradientName(slot: number): string {
	return `gradient${slot}`;
}

function maskName(layer: number): string {
	return `dropout${layer}`;
}

/**
 * Compiles each (kind, batch size) once and keeps the session.
 * @param threads CPU threads within one graph; 1 leaves the other cores to the node's own work.
 */
export function createOnnxBackend(model: Model, threads = 1): Backend {
	const slots = parameterLayout(model);
	const owner = `${toHex(modelHash(model))} ${threads}`;
	graphs.open(owner);
	let open = true;

	const compile = async (kind: ProgramKind, size: number, rowsPerExample: number) => {
		const block = inputShapeOf(model).length === 3 ? await channelBlock() : undefined;
		const ops = block === undefined ? new GraphEmitter() : new BlockedEmitter(block, size);
		const file = compileProgram(ops, model, kind, size, rowsPerExample);
		// Threads that scatter to the same row race and lose terms, which would break the clipping bound.
		const scatters = ops.nodes.some(({ opType }) => opType === "ScatterND");
		// So would an example's result that depends on its chunk's size, as it does with several threads.
		const isClipped = kind !== "logits" && kind !== "gradient";
		return await createSession(
			file,
			scatters || isClipped ? 1 : threads,
			parameterCount(model) < MIN_UNPOOLED_PARAMETERS,
		);
	};

	return {
		name: "onnxruntime-node (CPU)",
		async run(kind: ProgramKind, inputs: ProgramInputs): Promise<ProgramOutputs> {
			const { size, parameters, rowsPerExample = 1 } = inputs;
			const matrix = (values: Float32Array) => new Tensor("float32", values, [size, values.length / size]);
			const feeds: Record<string, Tensor> = { features: matrix(inputs.features) };
			for (const { name, shape, offset, length } of slots) {
				feeds[name] = new Tensor("float32", parameters.subarray(offset, offset + length), shape);
			}
			if (kind !== "logits") {
				feeds.labels = matrix(inputs.labels);
				feeds.weights = matrix(inputs.weights);
				inputs.dropoutMasks.forEach((mask, i) => {
					feeds[maskName(i)] = matrix(mask);
				});
			}
			const clips = kind !== "logits" && kind !== "gradient";
			if (clips) {
				const norms = inputs.clippingNorms;
				feeds.clippingNorms = new Tensor("float32", norms, [1, norms.length]);
			}
			const results = await graphs.use(
				owner,
				`${kind} ${size} ${rowsPerExample}`,
				() => compile(kind, size, rowsPerExample),
				(session) => session.run(feeds),
			);
			const array = (name: string) => results[name]!.data as Float32Array;
			return {
				logits: array("logits"),
				gradients: kind === "logits" ? [] : slots.map((_, i) => array(gradientName(i))),
				squaredNorms: clips ? array("squaredNorms") : new Float32Array(0),
			};
		},
		async dispose(): Promise<void> {
			if (!open) return;
			open = false;
			await graphs.close(owner);
		},
	};
}
