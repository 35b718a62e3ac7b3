import { expect, it } from "vitest";
import { CompleteStages, completes, standingIn, stores } from "#protocols/mpc/writeAhead.ts";

const hash = new Uint8Array(32);
const stored = (stage: number) => stores({ stage, session: hash, common: hash, state: hash }, hash).record;
const complete = (stage: number) => completes(stage).record;

it("reads a journal in which a stage is complete just before its shares are stored", () => {
	const records = [stored(0), complete(0), complete(1), stored(1), stored(2)];
	expect(standingIn(records)).toMatchObject({ complete: [{ stage: 0 }, { stage: 1 }], stored: { stage: 2 } });
	const stages = new CompleteStages();
	expect(records.flatMap((record) => stages.take(record)?.stage ?? [])).toEqual([0, 1]);
});

it("refuses a stage that is complete without any shares", () => {
	expect(() => standingIn([complete(0), stored(1)])).toThrow(/cannot be read/);
});
