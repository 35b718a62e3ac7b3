import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { Fleet } from "../daemon/fleet.ts";
import {
	accuracyOf,
	althing,
	COHORT,
	completed,
	illnessJob,
	isInCohort,
	predicted,
	startHospitals,
	visitsOf,
	writeYaml,
} from "../daemon/visits.ts";
import { runCli } from "../node/cli/cli.ts";

const UNSEEN = visitsOf(3, 600).filter(isInCohort);

let fleet: Fleet;
let job = "";
let probabilities: number[];

beforeAll(async () => {
	fleet = await startHospitals("person", { privacyFloor: { privacyUnit: "person" } });
	job = await completed(fleet, illnessJob("person"));
	probabilities = await predicted(fleet, job, UNSEEN);
});

afterAll(() => fleet?.end());

describe("three hospitals with many visits for each patient", () => {
	it("train a good model at epsilon 2 per person, as its card says", async () => {
		expect(accuracyOf(probabilities, UNSEEN)).toBeGreaterThan(0.75);
		for (const node of fleet.nodes)
			expect(await node.call("budget.audit", {})).toMatchObject({ differences: [], overdrawn: [] });
		const { stdout } = await runCli(["--data-dir", fleet.node(2).directory, "model", "show", job]);
		expect(stdout).toContain("all rows of one person");
		expect(stdout).toContain("ward in ('cardiology', 'icu')");
	});

	it.each([1, 2])("predict the same from the own names, units and codes of hospital %i", async (hospital) => {
		const own = await predicted(fleet, job, UNSEEN, hospital);
		expect(Math.max(...own.map((value, row) => Math.abs(value - probabilities[row]!)))).toBeLessThan(1e-5);
	});

	it("count the cohort's persons, not its rows", async () => {
		const cohort = [0, 1, 2].flatMap((hospital) => visitsOf(hospital).filter(isInCohort));
		const where = ["--data", "admissions", "--where", COHORT.where];
		const privacy = ["--federation", "--epsilon", "2", "--delta", "1e-6"];
		const { answer } = await althing(fleet.node(0), "query", "persons", ...where, ...privacy);
		const persons = new Set(cohort.map(({ patient_id }) => patient_id)).size;
		expect(Math.abs(answer.persons.value - persons)).toBeLessThan(30);
	});

	it("refuse a job that protects only rows, before anybody is asked", async () => {
		const file = await writeYaml(fleet.node(0), "rows.yaml", illnessJob("record"));
		const { code, stdout, stderr } = await runCli([
			"--data-dir",
			fleet.node(0).directory,
			"job",
			"check",
			file,
		]);
		expect(code).not.toBe(0);
		expect(stdout + stderr).toContain("privacy.unit");
	});
});
