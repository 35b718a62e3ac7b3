/** Two nodes link their records: what the operator sees first, and what is on the lists afterwards. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { parse } from "yaml";
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

let fleet: Fleet;

beforeAll(async () => {
	fleet = await Fleet.start(2, () => ({ policy: { techniques: ["psi"], autoApproveJobs: true } }));
	await fleet.found({
		minimumCohort: 2,
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] },
		// The minimum counts training records, and the random split can leave these tiny datasets with none.
		dataRequirements: { minimumRecords: 0 },
	});
});
afterAll(() => fleet?.end());

const althing = (node: FleetNode, ...args: string[]) => runCli(["--data-dir", node.directory, ...args]);

async function register(
	node: FleetNode,
	name: string,
	key: string | string[],
	cells: readonly string[],
): Promise<void> {
	const path = join(node.directory, `${name}.csv`);
	await writeFile(path, [`${key},age`, ...cells.map((line, i) => `${line},${i % 100}`)].join("\n"));
	const features = { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 110] } } };
	await node.call("data.add", { name, path, description: { name, key, label: { kind: "none" }, features } });
}

/** The cells of each line of a completed job's list. */
async function listAt(node: FleetNode, job: string): Promise<string[][]> {
	await node.untilEvent("job.state", (event) => event.job === job && event.data.state === "completed");
	const { answer } = await node.call("job.show", { job });
	const lines = (await readFile(answer?.file as string, "utf8")).trimEnd().split("\n");
	return lines.slice(1).map((line) => line.split(","));
}

it("shows the operator how keys are read, and links 101.0 to 101 only", async () => {
	await register(fleet.node(0), "ids", "id", ["101.0", "106.0", "NA", "1.10101E+17"]);
	await register(fleet.node(1), "ids", "id", ["101", "1060", "NA", "1.10101E+17"]);
	const { code, stderr } = await althing(fleet.node(0), "psi", "--data", "ids");
	expect(code).toBe(0);
	expect(stderr).toMatch(/2 readable, 1 missing, 1 shortened.*"101\.0" +101\n.*Proposed as job/s);
	const job = /Proposed as job (\w+)/.exec(stderr)![1]!;
	expect(await Promise.all(fleet.nodes.map((node) => listAt(node, job)))).toEqual([
		[["1", "1", "101.0"]],
		[["1", "1", "101"]],
	]);
});

it("points out separators between digits, and ignores them on request", async () => {
	await register(fleet.node(0), "phones", "id", ["030 1234-56", "123-45-6789"]);
	await register(fleet.node(1), "phones", "id", ["030123456", "123456789"]);
	const psi = (...flags: string[]) => althing(fleet.node(0), "psi", "--data", "phones", ...flags);
	expect((await psi("--check")).stdout).toMatch(/Warning: 1 values .* --ignore-separators/);
	expect((await psi("--ignore-separators")).stdout).toContain("2 records here are in the intersection");
});

it("stops a job on unusable keys at the submitter, and holds it at the other node", async () => {
	const [good, bad] = [fleet.node(0), fleet.node(1)];
	await register(good, "long", "id", ["110101199003071234"]);
	await register(bad, "long", "id", ["1.10101E+17"]);
	const { jobs } = await bad.call("job.list", {});
	expect(await althing(bad, "psi", "--data", "long")).toMatchObject({
		code: 6,
		stderr: expect.stringContaining("--accept-keys"),
	});
	expect((await bad.call("job.list", {})).jobs).toHaveLength(jobs.length);
	const spec = { name: "long", technique: "psi", data: { set: "long" }, privacy: { mechanism: "none" } };
	const { id: job } = await good.call("job.submit", { spec });
	await bad.untilEvent("job.approval_wanted", (event) => event.job === job);
	expect((await althing(bad, "job", "approve", job)).code).toBe(6);
	expect((await althing(bad, "job", "approve", job, "--accept-keys")).code).toBe(0);
	expect(await listAt(good, job)).toEqual([]);
});

/** Invented people, by the fields of the example job. In the second list, each has a typo in one of three fields. */
function listPeople(side: number): { person: number; fields: string[] }[] {
	const random = seededRandomForTests(1);
	const draw = (letters: string, length: number) =>
		Array.from({ length }, () => letters[Math.floor(random() * letters.length)]).join("");
	const word = () => draw("abdeiklmnoprstu", 8);
	const digits = (length: number) => draw("123456789", length);
	const people = Array.from({ length: 30 }, (_, person) => {
		const born = `19${digits(2)}0${digits(1)}1${digits(1)}`;
		const fields = [word(), word(), digits(2), word(), word(), word(), digits(4), "north", born, digits(7)];
		if (side === 1) fields[[0, 1, 5][person % 3]!] += "x";
		return { person, fields };
	});
	return people.filter(({ person }) => Math.floor(person / 10) !== side);
}

it("links people by several key columns with the example job", async () => {
	const columns = "given,family,number,street,street2,city,postcode,state,born,ssn".split(",");
	const people = [0, 1].map(listPeople);
	for (const [side, node] of fleet.nodes.entries()) {
		const lines = people[side]!.map(({ fields }) => fields.join(","));
		await register(node, "patients", columns, lines);
	}
	const example = parse(await readFile("configs/jobs/psi-multi-pass.yaml", "utf8"));
	// The lists are padded to this bound.
	const spec = { ...example, data: { ...example.data, maximumRecords: 100 } };
	const { id } = await fleet.node(0).call("job.submit", { spec });

	const lists = await Promise.all(fleet.nodes.map((node) => listAt(node, id)));
	const [here, there] = lists.map((list, side) =>
		list.map(([match, record, , pass]) => [match, people[side]![Number(record) - 1]!.person, pass]),
	);
	expect(here).toHaveLength(10);
	expect(here).toEqual(there);
});
