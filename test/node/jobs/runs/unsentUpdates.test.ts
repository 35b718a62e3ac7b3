import { expect, test } from "vitest";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { UnsentUpdates } from "#node/jobs/runs/training/unsentUpdates.ts";
import type { RoundResult } from "#protocols/training/index.ts";

const self = "self" as PeerId;
const decided = (round: number, outcome: "released" | "void", survivors: readonly string[]): RoundResult =>
	({ round, outcome, survivors }) as unknown as RoundResult;
const first = Float32Array.of(1);
const second = Float32Array.of(2);

function afterRoundZero(): UnsentUpdates {
	const updates = new UnsentUpdates(self);
	expect(updates.settleBefore("job", 0, undefined)).toBeUndefined();
	updates.keepAfter("job", 0, first);
	return updates;
}

test("what was left out of a released round is for the next one", () => {
	const updates = afterRoundZero();
	expect(updates.settleBefore("job", 1, decided(0, "released", ["self", "other"]))).toBe(first);
	updates.keepAfter("job", 1, second);
	// Asked again before round 1 is decided: what round 0 left out is still to be made up for.
	expect(updates.settleBefore("job", 1, decided(0, "released", ["self"]))).toBe(first);
	expect(updates.settleBefore("job", 2, decided(1, "released", ["self"]))).toBe(second);
	expect(updates.settleBefore("another", 2, decided(1, "released", ["self"]))).toBeUndefined();
});

test("a round without this site's part, or without a sum, leaves what there was before", () => {
	for (const result of [decided(1, "void", ["self"]), decided(1, "released", ["other"])]) {
		const updates = afterRoundZero();
		expect(updates.settleBefore("job", 1, decided(0, "released", ["self"]))).toBe(first);
		updates.keepAfter("job", 1, second);
		expect(updates.settleBefore("job", 2, result)).toBe(first);
	}
});

test("a vector that a worker hands back stays in force after a void round, and the other is freed", () => {
	const updates = afterRoundZero();
	updates.settleBefore("job", 1, decided(0, "released", ["self"]));
	updates.replaceKept("job", undefined);
	expect(updates.settleBefore("job", 1, decided(0, "released", ["self"]))).toBeUndefined();

	const [handedBack, pending] = [new Float32Array(4096), new Float32Array(4096)];
	updates.replaceKept("job", handedBack);
	updates.keepAfter("job", 1, pending);
	expect(updates.settleBefore("job", 2, decided(1, "void", []))).toBe(handedBack);
	expect([handedBack.length, pending.length]).toEqual([4096, 0]);
});

test("after rounds that were decided without this node nothing is added, nor for a job that has ended", () => {
	const skipped = afterRoundZero();
	expect(skipped.settleBefore("job", 4, decided(3, "released", ["self"]))).toBeUndefined();
	expect(skipped.settleBefore("job", 4, decided(3, "released", ["self"]))).toBeUndefined();
	const ended = afterRoundZero();
	ended.forget("job");
	expect(ended.settleBefore("job", 1, decided(0, "released", ["self"]))).toBeUndefined();
});
