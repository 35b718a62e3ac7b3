import { describe, expect, it } from "vitest";
import { LAWS } from "#src/audit/declarations/laws.ts";
import type { Statement } from "#src/audit/declarations/statement.ts";
import type { NewEntry } from "#src/audit/entry.ts";
import type { Scope } from "#src/compliance/assessment.ts";
import { deadlineOf } from "#src/compliance/registers/deadlines.ts";
import { historyOf } from "#src/compliance/registers/history.ts";
import { registersOf } from "#src/compliance/registers/registers.ts";
import { added, hashOf, logOf, requested, trained } from "./story.ts";

const registers = async (told: NewEntry[], scope: Scope = {}) =>
	registersOf(await historyOf(logOf(told), scope), LAWS, "2026-06-01T12:00:00.000Z");
const stated = (facts: Statement): NewEntry => ({ type: "processing.stated", dataset: "heart", facts });
const erased: NewEntry = { type: "erasure.ordered", dataset: "heart", facts: {} };

describe("requests of individuals", () => {
	it.each([
		["gdpr", "access", "2026-01-31", "2026-02-28", "2026-04-30"],
		["gdpr", "erasure", "2027-11-30", "2027-12-30", "2028-02-29"],
		["ccpa", "erasure", "2026-01-01", "2026-02-15", "2026-04-01"],
		["ccpa", "opt_out", "2026-03-07", "2026-03-27", undefined],
		["hipaa", "accounting", "2026-01-01", "2026-03-02", "2026-04-01"],
	] as const)("%s, %s, of %s is due on %s", (law, right, receivedOn, dueOn, extendedTo) => {
		expect(deadlineOf(law, right, receivedOn)).toMatchObject({ dueOn, extendedTo });
	});

	it("have no deadline for a right that the law does not give", () => {
		expect(() => deadlineOf("hipaa", "erasure", "2026-01-01")).toThrow("access, correction, accounting");
	});

	it("are late from the day after their deadline", async () => {
		const { requests } = await registers([
			requested("today", "2026-06-01"),
			requested("yesterday", "2026-05-31"),
			requested("extended", "2026-02-01"),
			requested("late", "2026-01-01"),
			{ type: "request.extended", facts: { reference: "extended", dueOn: "2026-07-01" } },
			{ type: "request.closed", facts: { reference: "late", outcome: "denied" } },
		]);
		expect(requests.map(({ reference, standing }) => `${reference} ${standing}`)).toEqual([
			"late closed_late",
			"yesterday overdue",
			"today open",
			"extended open",
		]);
	});
});

describe("records of processing and disclosures", () => {
	it("name what is not stated, also what only a statement calls for", async () => {
		const statement = { purpose: "study", specialCategories: ["health"], retainUntil: "2026-05-31" };
		const [heart, lung] = (await registers([added("heart"), added("lung"), stated(statement)])).processing;
		expect(heart).toMatchObject({
			gaps: ["legalBasis", "subjects", "categories", "specialCondition", "transfers", "hipaaPermission"],
			isPastRetention: true,
			entries: [
				[2, 2],
				[4, 4],
			],
		});
		expect(lung?.gaps).toContain("purpose");
		expect(lung?.gaps).not.toContain("specialCondition");
	});

	it("keep the purpose and the permission under which a job ran", async () => {
		const { processing, disclosures } = await registers([
			added("heart"),
			...trained("early", "heart"),
			stated({ purpose: "study", hipaaPermission: "research_waiver" }),
			...trained("later", "heart"),
			stated({ purpose: "care", hipaaPermission: "authorization" }),
			...trained("last", "heart"),
		]);
		expect(processing).toMatchObject([
			{ jobs: 3, jobsWithoutPurpose: 1, earlierPurposes: ["study"], recipients: ["Ward B"] },
		]);
		expect(disclosures).toMatchObject([
			{ job: "early", isPurposeStatedLater: true, exemption: null },
			{ statement: { purpose: "study" }, isPurposeStatedLater: false, exemption: null, releases: 1 },
			{ exemption: "164.528(a)(1)(iv)" },
		]);
	});

	it("tell the impact assessment of a job without differential privacy", async () => {
		const bare = trained("bare", "heart").map((entry) =>
			entry.type === "job.proposed" ? { ...entry, facts: { ...entry.facts, privacy: undefined } } : entry,
		);
		const { impact } = await registers([added("heart"), ...bare, ...trained("noised", "heart")]);
		expect(impact[0]?.items.map(({ finding }) => finding)).toContain(
			"Differential privacy was used in 1 of 2 jobs. No epsilon bounds what is revealed by “bare”.",
		);
	});

	it.each([
		[{ job: "one" }, ["one"], ["heart"]],
		[{ account: "clinic" }, ["two"], ["lung"]],
		[{ federation: "wards" }, ["one", "two"], ["heart", "lung"]],
		[{ federation: "banks" }, [], []],
		[{ to: "2026-01-10T00:00:00Z" }, ["one"], ["heart"]],
		[{ from: "2026-01-10T00:00:00Z" }, ["two"], ["heart", "lung"]],
	])("are narrowed by %o", async (scope, jobs, datasets) => {
		const placed: NewEntry = {
			type: "budget.changed",
			facts: { change: "place", details: { account: "lung", parent: "clinic" } },
		};
		const found = await registers(
			[added("heart"), ...trained("one", "heart"), added("lung"), placed, ...trained("two", "lung")],
			scope,
		);
		expect(found.disclosures.map(({ job }) => job)).toEqual(jobs);
		expect(found.processing.map(({ dataset }) => dataset)).toEqual(datasets);
	});
});

describe("an erasure", () => {
	const affected = async (told: NewEntry[]) =>
		(await registers(told)).erasures[0]?.jobs.map(({ job, how, through }) => `${job} ${how} ${through}`);

	it("follows records under other names and through models, also after it was ordered", async () => {
		expect(
			await affected([
				added("heart"),
				added("copy", "heart"),
				added("lung"),
				...trained("first", "copy"),
				...trained("child", "lung", "first"),
				...trained("apart", "lung"),
				...trained("imported", "lung", "a file"),
				erased,
				...trained("grandchild", "lung", "child"),
				added("heart"),
				...trained("anew", "heart", "apart"),
			]),
		).toEqual([
			"first read null",
			"child inherited first",
			"imported unknown_start null",
			"grandchild inherited child",
		]);
	});

	it("knows the model of an earlier round, and ends where descent goes in a circle", async () => {
		const halfway: NewEntry = {
			type: "model.recorded",
			job: "one",
			dataset: "heart",
			facts: { hash: hashOf("halfway"), rounds: 1 },
		};
		expect(
			await affected([
				halfway,
				...trained("one", "heart", "two"),
				...trained("two", "lung", "halfway"),
				erased,
			]),
		).toEqual(["one read two", "two inherited one"]);
	});
});
