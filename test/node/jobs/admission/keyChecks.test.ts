/** Who sees a report on keys, and how often a node's keys can decide whether a job waits. */
import { expect, it } from "vitest";
import { KeyChecks } from "#node/jobs/admission/keyChecks.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { type KeyPass, passOverKeys } from "#src/techniques/psi/lists/keyPasses.ts";

function checksOf(keys: readonly string[]) {
	const dataset = { description: { key: "id" }, addedAt: "first", passes: 0 };
	async function* blocks() {
		dataset.passes++;
		yield keys;
	}
	const streams = { overKeys: (_: unknown, pass: KeyPass) => passOverKeys(blocks(), pass) };
	return {
		dataset,
		checks: new KeyChecks({ get: () => dataset, source: () => ({}), streams } as never, "self" as never),
	};
}

const jobOf = (changes: object = {}) =>
	checkAnyJob({
		name: "common",
		technique: "psi",
		data: { set: "people" },
		privacy: { mechanism: "none" },
		...changes,
	});
const DATES = { keys: { fields: [{ kind: "date" }] } };

it.each([
	["admin", false, "Ann-17"],
	["privacy_officer", true, "Aa-99"],
	["privacy_officer", false, undefined],
	["data_scientist", true, undefined],
	["auditor", true, undefined],
] as const)(
	"shows the role %s, for a job that is proposed: %s, the key %s",
	async (role, isProposed, written) => {
		const { checks, dataset } = checksOf(["Ann-17"]);
		const report = await checks.report(jobOf(), role, isProposed);
		expect(report?.fields[0]?.shapes[0]?.written).toBe(written);
		expect(dataset.passes).toBe(written === undefined ? 0 : 1);
	},
);

it("holds every job after three on unusable keys, until a person decides or the dataset is added again", async () => {
	const { checks, dataset } = checksOf(["Ann-17"]);
	const holds = (...jobs: object[]) => Promise.all(jobs.map((changes) => checks.holds(jobOf(changes))));
	expect(await holds(DATES, DATES, {})).toEqual([true, true, false]);
	expect(await holds(DATES, {})).toEqual([true, true]);
	checks.resetHolds(jobOf());
	expect(await holds({}, DATES, DATES, DATES, {})).toEqual([false, true, true, true, true]);
	dataset.addedAt = "second";
	expect(await holds({})).toEqual([false]);
});

it("reads no keys to decide on a job with differential privacy", async () => {
	const { checks, dataset } = checksOf(["Ann-17"]);
	const privacy = { mechanism: "site_gaussian", epsilon: 1, delta: 1e-6 };
	expect(await checks.holds(jobOf({ ...DATES, results: { kind: "count" }, privacy }))).toBe(false);
	expect(dataset.passes).toBe(0);
});
