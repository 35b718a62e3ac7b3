/** The unit of privacy that the commands choose, or ask for, at three running nodes. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import { Fleet } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";
import { shortenTrainings } from "./shortTrainings.ts";

const SCHEMA = {
	name: "visits",
	features: {
		scale: "symmetric",
		columns: { age: { kind: "number", bounds: [0, 110] }, ill: { kind: "yes-no" } },
	},
};
const UNIT_ERROR = { code: "data.choose_unit", detail: expect.stringMatching(/--person.*--no-person/) };

let fleet: Fleet;
let files = 0;
const random = seededRandomForTests(1);

shortenTrainings();
beforeAll(async () => {
	fleet = await Fleet.start(3, () => ({ budgets: { epsilon: 20, delta: 1e-4 } }));
	await fleet.found({
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
	});
});

afterAll(() => fleet?.end());

/** Writes new rows for the persons from `first` on. Without `first`, no other file has them. */
async function writeVisits(column: string, persons: number, rowsEach: number, first?: number) {
	const start = first ?? 1_000_000 * (files + 1);
	const rows = Array.from({ length: persons * rowsEach }, (_, row) => {
		const age = 20 + 70 * random();
		return `${start + (row % persons)},${age.toFixed(4)},${age > 55 ? "yes" : "no"}\n`;
	});
	const path = join(fleet.base, `visits-${files++}.csv`);
	await writeFile(path, `${column},age,ill\n${rows.join("")}`);
	return path;
}

async function althing(node: number, ...args: string[]) {
	return JSON.parse((await runCli(["--json", "--data-dir", fleet.node(node).directory, ...args])).stdout);
}

function train(path: string, ...flags: string[]) {
	const settings = ["--label", "ill", "--epsilon", "2", "--model", "logistic_regression", "--no-prompt"];
	return althing(0, "train", path, ...settings, "--output", `${path}.model`, ...flags);
}

function add(node: number, name: string, path: string, changes: object) {
	return fleet.node(node).call("data.add", { name, path, description: { ...SCHEMA, ...changes } });
}

it("trains per person whether or not an id repeats, and pays nothing for that", async () => {
	const unique = await writeVisits("patient_id", 3000, 1);
	const [once, twice] = [await train(unique), await train(await writeVisits("patient_id", 3000, 2))];
	const byRow = await train(await writeVisits("patient_id", 3000, 1), "--no-person");

	expect([once.unit, twice.unit, byRow.unit]).toEqual(["person", "person", "record"]);
	expect([once.epsilon, twice.epsilon]).toEqual([byRow.epsilon, byRow.epsilon]);
	expect((await train(unique, "--no-person", "--force")).detail).toContain("omit --no-person");
});

it("stops at a repeated id with an unclear name, before any charge", async () => {
	const path = await writeVisits("id", 1500, 2);

	expect(await train(path)).toMatchObject({ ...UNIT_ERROR, facts: { epsilonSpent: 0 } });
	expect(await althing(0, "data", "describe", path)).toMatchObject(UNIT_ERROR);
	expect((await althing(0, "data", "describe", path, "--no-person")).description).toMatch(/^person: false/m);
	expect((await train(path, "--person", "id")).unit).toBe("person");
});

it("gives a patient who returns in another file or delivery no new budget", async () => {
	const ignoring = { ignore: ["mrn"] };
	const first = await add(0, "spring", await writeVisits("mrn", 200, 1, 1), ignoring);
	const second = await add(0, "autumn", await writeVisits("mrn", 200, 1, 101), ignoring);
	await add(0, "keyed", await writeVisits("mrn", 200, 1), { key: "mrn" });

	expect(first.records).toMatchObject({ person: "mrn" });
	expect(second.warnings?.join()).toContain("spring");
	for (const name of ["spring", "keyed"]) {
		const path = await writeVisits("mrn", 50, 1);
		expect(await fleet.node(0).call("data.extend", { name, path })).toMatchObject({ newAccount: false });
	}
});

it("keeps a member's schema without a person, and lets each member choose rows", async () => {
	await add(0, "shared", await writeVisits("mrn", 200, 2), { person: false, ignore: ["mrn"] });
	const { schema } = await fleet.node(0).call("data.publish", { name: "shared" });
	const { organization } = await fleet.node(0).call("node.status", {});
	const addAt = (node: number, path: string, ...flags: string[]) =>
		althing(node, "data", "add", "shared", path, "--schema-from", organization, "--wait", "60", ...flags);
	const repeated = await writeVisits("mrn", 200, 2);

	expect(schema).not.toHaveProperty("person");
	expect((await addAt(1, await writeVisits("mrn", 200, 1))).records).toEqual(schema);
	expect(await addAt(2, repeated)).toMatchObject(UNIT_ERROR);
	expect((await addAt(2, repeated, "--no-person")).records).toEqual(schema);
});

it("proposes the person to the members, and stops a member whose ids repeat without one", async () => {
	async function propose(column: string) {
		const file = { path: await writeVisits(column, 2000, 1) };
		const request = { file, label: "ill", exact: true, federation: true, name: `by-${files}` };
		const { dataset } = (await fleet.node(0).call("train.start", request)).proposed!;
		const job = await fleet.node(1).until("the proposal", async () => {
			const { jobs } = await fleet.node(1).call("job.list", {});
			return jobs.find(({ name }) => name === request.name)?.id;
		});
		return { job, schema: (await fleet.node(0).call("data.show", { name: dataset })).records };
	}

	expect((await propose("patient_id")).schema).toMatchObject({ person: "patient_id" });
	const { job } = await propose("id");
	const naming = ["job", "file", job, await writeVisits("id", 1000, 2)];
	expect(await althing(1, ...naming)).toMatchObject(UNIT_ERROR);
	expect(await althing(1, ...naming, "--no-person")).toHaveProperty("dataset");
});
