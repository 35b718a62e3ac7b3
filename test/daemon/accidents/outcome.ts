/** What must hold after every accident. */
import { expect } from "vitest";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import { EPSILON, type Federation, JOB_LIMIT_MS } from "./federation.ts";
import type { Site } from "./site.ts";

/** The plan searches for its noise only to this relative precision. */
const PLAN_PRECISION = 0.01;

/**
 * Waits for a job's end at every member, and checks its model, its cost and the members' records.
 * @param absent a member that may have missed rounds. All others must be in every sum.
 * @returns the job at a member that was not absent
 */
export async function expectOneModel(federation: Federation, job: string, absent?: Site): Promise<JobDetail> {
	const details = await federation.everyone((site) => site.untilCompleted(job, JOB_LIMIT_MS));
	const hashes = await federation.everyone((site) => site.modelHash(job));
	expect(new Set(hashes).size, "different models").toBe(1);

	const detail = details[federation.sites.findIndex((site) => site !== absent)]!;
	expect(detail.spec).toMatchObject({ aggregation: { pipelined: true } });
	expect(detail.parameters).toBeGreaterThanOrEqual(federation.pipelinedLength);
	expect(detail.history).toHaveLength(detail.rounds);

	await federation.everyone(async (site, index) => {
		const summed = detail.history.filter(({ survivors }) => survivors.includes(site.peer)).length;
		if (site !== absent) expect(summed, `the rounds with ${site.organization}`).toBe(detail.rounds);
		await expectPlannedCost(site, details[index]!, summed);
		await expectRecordsVerify(site);
	});
	return detail;
}

/** @param summed the number of rounds whose sum holds this member's update */
async function expectPlannedCost(site: Site, detail: JobDetail, summed: number): Promise<void> {
	const about = `the cost at ${site.organization}`;
	const { rows } = await site.call("budget.report", { job: detail.id });
	const { released, held } = rows.find(({ partition }) => partition === "train")!;
	const spent = (detail.finalEvaluation ?? detail.history.at(-1))?.epsilonSpent;
	expect(spent, about).toBeLessThanOrEqual(EPSILON);
	if (summed === detail.rounds) {
		expect({ released, held }, about).toEqual({ released: summed, held: 0 });
		expect(spent, about).toBeGreaterThan(EPSILON * (1 - PLAN_PRECISION));
	} else {
		// A member that catches up skips results, so it keeps holding the charges of their rounds (CHG-7).
		expect(released, about).toBeLessThanOrEqual(summed);
		expect(released + held, about).toBeGreaterThanOrEqual(summed);
		expect(released + held, about).toBeLessThanOrEqual(detail.rounds);
	}

	// A node that has paid twice for a round stays within its epsilon by leaving its records out of another.
	expect(detail.codedNotices ?? [], about).toEqual([]);
}

async function expectRecordsVerify(site: Site): Promise<void> {
	const about = `the records of ${site.organization}`;
	const ledger = await site.call("budget.audit", {});
	expect(ledger, about).toMatchObject({ differences: [], overdrawn: [] });
	expect(await site.call("audit.verify", {}), about).toMatchObject({ holds: true });

	// No accident may look like cheating.
	const alarms = await site.call("audit.entries", { types: ["messages.disputed", "peer.blamed"] });
	expect(alarms.entries, about).toEqual([]);
	expect(
		site.log.filter(({ level }) => level === "error" || level === "fatal"),
		about,
	).toEqual([]);
}
