/**
 * The parameters of a model that an update covers. The rest are personal layers that each participant keeps, and buffers.
 */
import { AlthingError } from "#crypto/error.ts";
import { type Model, type ParameterSlot, parameterCount, parameterLayout } from "#src/learning/model.ts";
import { concatenated, part, type Values, type Vector } from "#src/privacy/values.ts";
import type { Personalization } from "../job/personalizationChoice.ts";

/** A set of coordinates of a model's flat parameter vector. */
export interface SharedParameters {
	/** The number of coordinates in the set. */
	readonly count: number;
	/** The length of the whole flat vector. */
	readonly of: number;
	/** Half-open ranges in ascending order, never adjacent. */
	readonly ranges: readonly (readonly [from: number, to: number])[];
}

/**
 * Returns all parameters of a model except its personal layers and its buffers.
 * @param buffers the number of values in the buffers, which come last
 * @throws AlthingError `job.model_mismatch` if the method would leave nothing personal or nothing shared
 */
export function sharedParametersOf(
	model: Model,
	personalization: Personalization,
	buffers = 0,
): SharedParameters {
	const of = parameterCount(model);
	const slots = parameterLayout(model).filter(({ offset }) => offset < of - buffers);
	const own = ownSlots(slots, personalization);
	const ranges: [number, number][] = [];
	for (const slot of slots) {
		if (own.has(slot)) continue;
		const last = ranges.at(-1);
		if (last?.[1] === slot.offset) last[1] += slot.length;
		else ranges.push([slot.offset, slot.offset + slot.length]);
	}
	const count = ranges.reduce((sum, [from, to]) => sum + to - from, 0);
	if (count === 0) {
		throw new AlthingError(
			"job.model_mismatch",
			"personalization.ownLayers leaves no layer to share, because the model has no more layers with parameters. Lower it.",
		);
	}
	return { count, of, ranges };
}

function ownSlots(slots: readonly ParameterSlot[], personalization: Personalization): Set<ParameterSlot> {
	switch (personalization?.method) {
		case "fedper":
		case "fedrep": {
			const layers = [...new Set(slots.map(({ layer }) => layer))].slice(-personalization.ownLayers);
			return new Set(slots.filter(({ layer }) => layers.includes(layer)));
		}
		case "fedbn": {
			// Only normalization layers have scales, and their biases share the name's prefix.
			const scales = slots.filter(({ role }) => role === "scale").map(({ name }) => name);
			const names = new Set(scales.flatMap((name) => [name, name.replace(/scale$/, "bias")]));
			if (names.size === 0) {
				throw new AlthingError(
					"job.model_mismatch",
					"personalization.method fedbn needs normalization layers, and the model has none. Add layerNorm or groupNorm, or use fedper.",
				);
			}
			return new Set(slots.filter(({ name }) => names.has(name)));
		}
		default:
			return new Set();
	}
}

/** The shared values of a full vector, in order. */
export function takeShared(shared: SharedParameters, full: Vector): Vector {
	if (shared.count === shared.of) return full;
	const taken = new Float64Array(shared.count);
	let next = 0;
	for (const [from, to] of shared.ranges) {
		taken.set(full.subarray(from, to), next);
		next += to - from;
	}
	return taken;
}

/** A full vector with the shared values in their places and zeros elsewhere. */
export function placeShared(shared: SharedParameters, values: Float64Array): Float64Array {
	if (shared.count === shared.of) return values;
	const full = new Float64Array(shared.of);
	let next = 0;
	for (const [from, to] of shared.ranges) {
		full.set(values.subarray(next, next + to - from), from);
		next += to - from;
	}
	return full;
}

/** Like {@link takeShared}, but lazy, so that a large model is not copied. */
export function sharedValues({ ranges }: SharedParameters, full: Values): Values {
	return concatenated(ranges.map(([from, to]) => part(full, from, to - from)));
}

/** Like {@link placeShared}, but lazy. */
export function placedValues({ ranges, of }: SharedParameters, values: Values): Values {
	const zeros = (length: number): Values => ({ length, read: (_, into) => into.fill(0) });
	const parts: Values[] = [];
	let [next, end] = [0, 0];
	for (const [from, to] of ranges) {
		parts.push(zeros(from - end), part(values, next, to - from));
		[next, end] = [next + to - from, to];
	}
	return concatenated([...parts, zeros(of - end)]);
}

/** Merges the shared parameters of the global model with a participant's personal layers. */
export function withOwn(shared: SharedParameters, common: Float32Array, own: Float32Array): Float32Array {
	const merged = own.slice();
	for (const [from, to] of shared.ranges) merged.set(common.subarray(from, to), from);
	return merged;
}

/** Returns a mask that is 1 on the shared or the personal coordinates, and 0 elsewhere. */
export function movingMask(shared: SharedParameters, which: "shared" | "own"): Uint8Array {
	const mask = new Uint8Array(shared.of).fill(which === "shared" ? 0 : 1);
	for (const [from, to] of shared.ranges) mask.fill(which === "shared" ? 1 : 0, from, to);
	return mask;
}
