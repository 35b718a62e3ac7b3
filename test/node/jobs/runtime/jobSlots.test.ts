import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { JobSlots } from "#node/jobs/runtime/jobSlots.ts";

const PATIENCE = { firstRoundMs: 10, anyRoundMs: 100 };
const request = (jobId: string, createdAt = "2026") => ({ jobId, proposal: { createdAt } });

describe("slots of jobs", () => {
	it("are taken first come first served, and the next begins when one is free", () => {
		const slots = new JobSlots(2, PATIENCE);
		expect(["a", "b", "c", "d"].map((job) => slots.enter(request(job), 0))).toEqual([
			true,
			true,
			false,
			false,
		]);
		expect(slots.queue).toEqual(["c", "d"]);
		expect(slots.next(1)).toEqual([]);
		slots.leave("a");
		expect(slots.next(2)).toEqual(["c"]);
		expect(slots.holds("c")).toBe(true);
		expect(slots.enter(request("c"), 3)).toBe(true);
		expect(slots.enter(request("d"), 3)).toBe(false);
		slots.leave("d");
		slots.leave("b");
		expect(slots.next(4)).toEqual([]);
	});

	it("do not let a newcomer pass those that wait", () => {
		const slots = new JobSlots(1, PATIENCE);
		slots.enter(request("a"), 0);
		slots.enter(request("b"), 0);
		slots.leave("a");
		expect(slots.enter(request("c"), 1)).toBe(false);
		expect(slots.next(1)).toEqual(["b"]);
	});

	it("are lent to the next while a job makes no progress, and count again when it does", () => {
		const slots = new JobSlots(1, PATIENCE);
		slots.enter(request("stuck", "2025"), 0);
		slots.enter(request("b"), 10);
		slots.enter(request("c"), 10);
		expect(slots.next(99)).toEqual([]);
		expect(slots.next(100)).toEqual(["b"]);
		expect(slots.holds("stuck")).toBe(true);
		slots.noteProgress("stuck", 150);
		slots.leave("b");
		expect(slots.next(160)).toEqual([]);
		slots.noteProgress("b", 160);
		expect(slots.holds("b")).toBe(false);
		slots.leave("stuck");
		expect(slots.next(161)).toEqual(["c"]);
	});

	/** Two members with one slot each that took up two jobs in opposite orders wait for each other. */
	it("end a wait of two members for each other's job", () => {
		const [one, other] = [new JobSlots(1, PATIENCE), new JobSlots(1, PATIENCE)];
		one.enter(request("a"), 0);
		one.enter(request("b"), 0);
		other.enter(request("b"), 0);
		other.enter(request("a"), 0);
		expect([one.next(9), other.next(9)]).toEqual([[], []]);
		expect([one.next(10), other.next(10)]).toEqual([[], ["a"]]);
	});

	it("are not lent to an older job by one that has certified a round", () => {
		const slots = new JobSlots(1, PATIENCE);
		slots.enter(request("b"), 0);
		slots.enter(request("a"), 0);
		slots.noteProgress("b", 1);
		expect(slots.next(100)).toEqual([]);
	});

	it("at most double for a submitter that backdates its jobs", () => {
		const slots = new JobSlots(2, PATIENCE);
		const years = [2009, 2008, 2007, 2006, 2005, 2004].map(String);
		years.forEach((year, turn) => {
			slots.enter(request(year, year), 10 * turn);
			slots.next(10 * turn + 10);
		});
		expect(years.filter((year) => slots.holds(year))).toHaveLength(4);
	});

	it("reach a queued job although a submitter keeps backdating others", () => {
		const slots = new JobSlots(1, PATIENCE);
		const running = ["first"];
		slots.enter(request("first"), 0);
		slots.enter(request("honest"), 0);
		for (let turn = 1; turn < 10 && !running.includes("honest"); turn++) {
			slots.enter(request(`backdated ${turn}`, `${2000 - turn}`), 10 * turn);
			running.push(...slots.next(10 * turn));
			slots.leave(running.shift()!);
			running.push(...slots.next(10 * turn));
		}
		expect(running).toContain("honest");
	});

	it("let members finish all jobs without the long wait, whatever their limits and orders", async () => {
		const jobs = ["a", "b", "c", "d", "e", "f"];
		const member = fc.tuple(fc.integer({ min: 1, max: 3 }), fc.shuffledSubarray(jobs, { minLength: 6 }));
		await fc.assert(
			fc.property(fc.array(member, { minLength: 2, maxLength: 4 }), (members) => {
				const all = members.map(([count, order]) => {
					const slots = new JobSlots(count, { firstRoundMs: 1, anyRoundMs: 1e9 });
					for (const job of order) slots.enter(request(job), 0);
					return slots;
				});
				const open = new Set(jobs);
				for (let nowMs = 1; nowMs < 30; nowMs++) {
					for (const slots of all) slots.next(nowMs);
					for (const job of open) {
						if (!all.every((slots) => slots.holds(job))) continue;
						open.delete(job);
						for (const slots of all) slots.leave(job);
					}
				}
				expect([...open]).toEqual([]);
			}),
			{ numRuns: 500 },
		);
	});

	it("are never more than there are while every job makes progress, and every job gets one", async () => {
		await fc.assert(
			fc.property(
				fc.integer({ min: 1, max: 5 }),
				fc.array(fc.nat({ max: 30 }), { maxLength: 60 }),
				(count, arrivals) => {
					const slots = new JobSlots(count, { firstRoundMs: 1e9, anyRoundMs: 1e9 });
					const training = new Set<string>();
					const began: string[] = [];
					const admit = (job: string) => {
						training.add(job);
						began.push(job);
						expect(training.size).toBeLessThanOrEqual(count);
					};
					arrivals.forEach((choice, index) => {
						if (slots.enter(request(`${index}`), index)) admit(`${index}`);
						const ended = [...training][choice];
						if (ended === undefined) return;
						training.delete(ended);
						slots.leave(ended);
						for (const job of slots.next(index)) admit(job);
					});
					for (let turn = 0; training.size > 0 && turn < 100; turn++) {
						const [ended] = training;
						training.delete(ended!);
						slots.leave(ended!);
						for (const job of slots.next(1000)) admit(job);
					}
					expect(began).toEqual(arrivals.map((_, index) => `${index}`));
				},
			),
		);
	});
});
