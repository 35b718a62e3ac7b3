/** Schedules on a real store, with a clock and jobs that the test controls. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { PERIODS } from "#node/api/jobs/schedulePeriods.ts";
import { scheduleChecks } from "#node/monitoring/scheduleChecks.ts";
import { beginningOf, PERIODS_PER_YEAR, periodAt } from "#node/schedules/calendar.ts";
import { MAX_SCHEDULES, RETRY_MS, Schedules } from "#node/schedules/schedules.ts";
import { openStore, type Store } from "#node/store/store.ts";
import { silentLog } from "../network/fixtures.ts";

const caller = { tokenId: "1", tokenName: "analyst", role: "data_scientist" } as const;
const context = { caller, signal: new AbortController().signal };
const name = "monthly";
const newWorld = () => ({
	nowMs: Date.parse("2028-01-31T02:00:00Z"),
	hasJumped: false,
	hasToken: true,
	state: "completed",
	problems: [] as object[],
	promise: { epsilon: 0.1, delta: 1e-7 } as object | undefined,
	submit: vi.fn(async () => ({ id: "job" })),
});
let world: ReturnType<typeof newWorld>;
let directory: string;
let store: Store;
let schedules: Schedules;

async function open() {
	store = await openStore({ directory, key: new Uint8Array(32) });
	schedules = new Schedules({
		store,
		jobs: {
			check: async () => ({ problems: world.problems, spec: {}, cost: { promise: world.promise } }),
			submit: world.submit,
			status: async () => ({ state: world.state }),
		} as never,
		time: () => ({ wallMs: world.nowMs, trustedMs: world.nowMs, hasJumped: world.hasJumped }),
		submitterNamed: () => (world.hasToken ? caller : undefined),
		log: silentLog as never,
	});
}
const close = () => schedules.stop().then(() => store.close());
const add = (changes = {}) =>
	schedules.add({ name, spec: {}, every: "month", yearlyEpsilon: 1.2, ...changes }, context);
async function at(time: string | number) {
	world.nowMs = new Date(time).getTime();
	await Promise.all([schedules.submitDue(), schedules.submitDue()]);
	return schedules.show({ name });
}

beforeEach(async () => {
	world = newWorld();
	directory = await mkdtemp(join(tmpdir(), "althing-schedules-"));
	await open();
});
afterEach(() => close().then(() => rm(directory, { recursive: true })));

it("submits twelve jobs a year, across restarts, and then begins a new year", async () => {
	await add();
	for (const [index, day] of [29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31].entries()) {
		const dueMs = Date.UTC(2028, index + 1, day, 2);
		expect((await at(dueMs - 1)).runs).toHaveLength(index + 1);
		expect((await at(dueMs)).runs).toHaveLength(index + 2);
		if (index % 4 === 0) await close().then(open);
	}
	expect(await at("2029-01-31T01:59:59Z")).toMatchObject({
		committed: { epsilon: 1.2, delta: 1.2e-6 },
		missed: 0,
	});
	expect((await at("2029-01-31T02:00:00Z")).committed.epsilon).toBe(0.1);
	expect(world.submit).toHaveBeenCalledTimes(13);
});

it("lists all runs of a daily job, and counts them toward their year", async () => {
	world.promise = { epsilon: 0.01, delta: 0 };
	const startMs = world.nowMs;
	const day = (number: number) => at(startMs + number * 86_400_000);
	await add({ every: "day", yearlyEpsilon: 3.66 });
	for (let number = 1; number < 70; number++) await day(number);
	await close().then(open);
	const shown = await day(70);
	expect(shown).toMatchObject({ missed: 0, committed: { epsilon: 0.71 } });
	expect(shown.runs).toHaveLength(71);
	expect(shown.runs[0]).toMatchObject({ submittedAt: new Date(startMs).toISOString(), state: "completed" });

	world.promise = { epsilon: 2.96, delta: 0 };
	expect((await day(71)).problem?.code).toBe("budget.exceeded");
	expect(await day(366)).toMatchObject({ missed: 295, committed: { epsilon: 2.96 } });
});

it("refuses a year that does not fit, and a job without an epsilon", async () => {
	await expect(add({ yearlyEpsilon: 1.199 })).rejects.toThrow("Lower the job's epsilon to 0.0999,");
	await expect(add({ yearlyDelta: 1e-6 })).rejects.toThrow("Lower the job's delta to 8.33e-8,");
	world.promise = undefined;
	await expect(add()).rejects.toMatchObject({ code: "schedule.no_privacy" });
	expect(await schedules.list()).toEqual([]);
	expect(world.submit).not.toHaveBeenCalled();
});

it("makes up for no missed period, and repeats none when the clock goes back", async () => {
	await add({ start: "2020-01-01" });
	expect(await at("2028-06-15")).toMatchObject({ missed: 4, nextAt: "2028-07-01T00:00:00.000Z" });
	await at("2028-03-15");
	expect(world.submit).toHaveBeenCalledTimes(2);
});

it.each([
	["schedule.busy", { state: "waiting" }],
	["schedule.no_owner", { hasToken: false }],
	["budget.clock_jumped", { hasJumped: true }],
	["budget.exceeded", { promise: { epsilon: 1.11, delta: 0 } }],
	["budget.frozen", { problems: [{ code: "budget.frozen", message: "frozen" }] }],
])("shows %s, and submits once that has passed", async (code, obstacle) => {
	await add();
	const before = { ...world };
	Object.assign(world, obstacle);
	const blocked = await at("2028-03-01");
	expect(blocked).toMatchObject({ problem: { code }, runs: [{}] });
	expect(scheduleChecks([blocked])).toMatchObject([{ state: "warning" }]);
	Object.assign(world, before);
	const resumed = await at(Date.parse("2028-03-01") + RETRY_MS);
	expect(resumed).toMatchObject({ problem: undefined, runs: [{}, {}] });
	expect(scheduleChecks([resumed])).toMatchObject([{ state: "ok" }]);
});

it("counts no refused submission, but one whose outcome is unknown", async () => {
	world.submit.mockRejectedValueOnce(new AlthingError("rpc.stopping", "stopping"));
	expect((await add()).runs).toEqual([]);
	world.submit.mockRejectedValueOnce(new Error("crash"));
	await expect(at("2028-02-01")).rejects.toThrow("crash");
	await close().then(open);
	expect((await at("2028-02-02")).runs).toMatchObject([{ epsilon: 0.1, state: undefined }]);
	expect(world.submit).toHaveBeenCalledTimes(2);
});

it("limits names and their number, and submits nothing before the start or after a removal", async () => {
	await add({ start: "2028-02-01" });
	await expect(add()).rejects.toMatchObject({ code: "schedule.exists" });
	for (let i = 1; i < MAX_SCHEDULES; i++) await add({ name: `s${i}`, start: "2030-01-01" });
	await expect(add({ name: "more" })).rejects.toMatchObject({ code: "schedule.too_many" });
	await schedules.remove({ name }, context);
	await expect(at("2028-03-01")).rejects.toMatchObject({ code: "schedule.not_found" });
	expect(world.submit).not.toHaveBeenCalled();
});

it("puts each time in one period, and no more periods in a year than it budgets for", async () => {
	const time = fc.integer({ min: 0, max: 4e12 });
	await fc.assert(
		fc.property(time, time, fc.constantFrom(...PERIODS), fc.nat(9), (startMs, timeMs, every, year) => {
			const index = periodAt(timeMs, every, startMs);
			expect(beginningOf(index, every, startMs)).toBeLessThanOrEqual(timeMs);
			expect(beginningOf(index + 1, every, startMs)).toBeGreaterThan(timeMs);
			const lastBefore = (year: number) => periodAt(beginningOf(year, "year", startMs) - 1, every, startMs);
			expect(lastBefore(year + 1) - lastBefore(year)).toBeLessThanOrEqual(PERIODS_PER_YEAR[every]);
		}),
	);
});

it("submits the other schedules' jobs if one fails unexpectedly", async () => {
	for (const name of ["first", "second"]) await add({ name, start: "2028-02-01" });
	world.submit.mockRejectedValueOnce(new Error("crash"));
	world.nowMs = Date.parse("2028-02-01");
	await expect(schedules.submitDue()).rejects.toThrow("crash");
	expect(world.submit).toHaveBeenCalledTimes(2);
	expect((await schedules.show({ name: "first" })).problem?.code).toBe("internal");
});

it("submits nothing if the token is revoked while the job is checked", async () => {
	await add();
	Object.defineProperty(world, "problems", {
		get() {
			world.hasToken = false;
			return [];
		},
	});
	expect(await at("2028-03-01")).toMatchObject({ problem: { code: "schedule.no_owner" }, runs: [{}] });
});

it("logs the token under which it submits", async () => {
	await add();
	await at(world.nowMs);
	expect(await store.audit.latest(1, { types: ["schedule.submitted"] })).toMatchObject([
		{ facts: { tokenId: "1" } },
	]);
});
