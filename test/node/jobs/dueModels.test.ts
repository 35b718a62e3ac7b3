import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { DueModels } from "#node/jobs/state/dueModels.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function setUp() {
	const seen = { held: [] as readonly string[], recorded: [] as string[], errors: [] as unknown[] };
	const hold = async (_: string, states: readonly string[]) => {
		seen.held = states;
	};
	const models = new DueModels({ hold }, (_, error) => seen.errors.push(error));
	const holdBack = (state: string, written = async () => {}) =>
		models.holdBack("abcd", state, async () => void seen.recorded.push(await written().then(() => state)));
	return { seen, models, holdBack };
}

it("records only the newest model, within two seconds of the first that it held back", async () => {
	const { seen, holdBack } = setUp();
	await holdBack("first");
	await vi.advanceTimersByTimeAsync(1999);
	await holdBack("second");
	expect(seen).toEqual({ held: ["second"], recorded: [], errors: [] });

	await vi.advanceTimersByTimeAsync(1);
	expect(seen).toEqual({ held: [], recorded: ["second"], errors: [] });
});

it("keeps a state while it is recorded, and records in order", async () => {
	const { seen, models, holdBack } = setUp();
	const slow = Promise.withResolvers<void>();
	await holdBack("first", () => slow.promise);
	const flushes = [models.flush("ab")];
	await holdBack("second");
	await models.flush("ff");
	flushes.push(models.flush());
	expect(seen.held).toEqual(["first", "second"]);

	slow.resolve();
	await Promise.all(flushes);
	expect(seen).toEqual({ held: [], recorded: ["first", "second"], errors: [] });
});

it("reports a failure, and keeps the state from which the job would resume", async () => {
	const { seen, models, holdBack } = setUp();
	await holdBack("first", () => Promise.reject("disk full"));
	await models.flush();
	expect(seen).toEqual({ held: ["first"], recorded: [], errors: ["disk full"] });
});
