/** A large model is moved in its own memory: the bits must be those of a step that leaves everything as it was. */
import { describe, expect, test } from "vitest";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import {
	decodeGlobalState,
	encodeGlobalState,
	encodeGlobalStateInto,
	initialState,
} from "#src/techniques/training/release/globalState.ts";
import { applyRelease } from "#src/techniques/training/release/release.ts";
import { digitsJob, type Overrides, WHO } from "../federation.ts";

const OPEN = { privacy: { mechanism: "none" } };

describe("a common state moved in place", () => {
	test.each<[string, Overrides]>([
		["by plain steps", {}],
		["with momentum", { training: { momentum: 0.9 } }],
		["by Adam", { training: { optimizer: "adam", momentum: 0.9 } }],
		["with control variates", { ...OPEN, training: { algorithm: "scaffold", expectedBatch: undefined } }],
	])("%s has the same bits, over a step number that takes one more byte", (_, overrides) => {
		const spec = digitsJob(overrides);
		const plan = planTraining(spec, WHO);
		let kept: Uint8Array = encodeGlobalState(initialState(spec, plan, "job", new Uint8Array(32)));
		let moved: Uint8Array = kept.slice();
		for (let round = 0; round < 26; round++) {
			const sum = Uint32Array.from({ length: plan.length }, (_, i) => (i * 7919 + round) % 4096);
			const released = { spec, plan, round, sum, survivors: 5, norms: [1, 2, 3, 4, 5] };
			const stateOf = (bytes: Uint8Array) => decodeGlobalState(bytes, plan.parameterCount);
			const before = kept.slice();
			const next = encodeGlobalState(applyRelease({ ...released, state: stateOf(kept) }).state);
			expect(kept).toEqual(before);
			const { state } = applyRelease({ ...released, state: stateOf(moved), inPlace: true });
			const inPlace = encodeGlobalStateInto(moved, state);
			if (next.length === kept.length) expect(inPlace.buffer).toBe(moved.buffer);
			expect(Buffer.compare(inPlace, next)).toBe(0);
			[kept, moved] = [next, inPlace];
		}
	});
});
