/** Compares the mechanisms of a recorded run and its replay. */
import { isDeepStrictEqual } from "node:util";
import type { Mechanism } from "#src/privacy/mechanisms/recording.ts";
import { INTERSECTION_SIZE } from "./hiddenMechanisms.ts";
import type { Tape } from "./tape.ts";

/** Of the audit's own floating-point arithmetic. */
const ROUNDING = 1e-12;

export interface Distances {
	/** Largest distance between inputs over the declared sensitivity. */
	readonly largestRatio: number;
	readonly violations: readonly string[];
}

/**
 * @param changed the nodes whose datasets differ; no other node's inputs may move at all
 * @param steps distance between the datasets: 1 for adding or removing the unit of privacy, 2 for replacing it
 */
export function compareTapes(
	recorded: Tape,
	replayed: Tape,
	changed: readonly number[],
	steps: number,
): Distances {
	const violations = new Set<string>();
	let largestRatio = 0;
	for (const node of new Set([...recorded.calls.keys(), ...replayed.calls.keys()])) {
		const [before, after] = [recorded.calls.get(node) ?? [], replayed.calls.get(node) ?? []];
		const declarations = (calls: typeof before) => calls.map((call) => [call.mechanism, call.input.length]);
		if (!isDeepStrictEqual(declarations(before), declarations(after))) {
			violations.add(`node ${node} runs other mechanisms (${before.length} calls, then ${after.length})`);
			continue;
		}
		const pooled = new Map<string, number>();
		const excesses = new Map<string, number>();
		for (const [index, { mechanism, input }] of before.entries()) {
			const { name, pool = `call ${index}`, sensitivity, norm } = mechanism;
			const moved = Math.hypot(
				pooled.get(`${name}/${pool}`) ?? 0,
				distance(input, after[index]!.input, norm),
			);
			pooled.set(`${name}/${pool}`, moved);
			const ratio = moved / (sensitivity * steps);
			const mayMove = changed.includes(node) || name === INTERSECTION_SIZE;
			if (mayMove) largestRatio = Math.max(largestRatio, ratio);
			if (!(ratio <= (mayMove ? 1 + ROUNDING : 0)))
				excesses.set(name, Math.max(ratio, excesses.get(name) ?? 0));
		}
		for (const [name, ratio] of excesses)
			violations.add(`the input of "${name}" at node ${node} moves by ${ratio.toFixed(3)} sensitivities`);
	}
	return { largestRatio, violations: [...violations] };
}

function distance(a: Float64Array, b: Float64Array, norm: Mechanism["norm"]): number {
	const gaps = a.map((value, i) => Math.abs(value - b[i]!));
	switch (norm) {
		case "l0":
			return gaps.filter((gap) => gap !== 0).length;
		case "l1":
			return gaps.reduce((sum, gap) => sum + gap, 0);
		case "l2":
			return Math.sqrt(gaps.reduce((sum, gap) => sum + gap * gap, 0));
		case "max":
			return gaps.reduce((most, gap) => Math.max(most, gap), 0);
	}
}
