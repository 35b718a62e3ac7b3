/** Three nodes that find the records which all of them have, and a fourth that looks on. */
import { readFile } from "node:fs/promises";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { parseAnyJob } from "#src/catalog/specification.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { ComputingNodes, type Registered } from "./computingNodes.ts";

const PATIENTS = [
	["Zoë Müller", "Ann Poe", "Weiß", "Núñez", "weiss", "Al One"],
	["nunez", "Ann Poe", "zoe  muller", "Bo Li", "Al Two"],
	["WEISS", "Bo Li", "Zoe Müller", "NÚÑEZ", "Al Three"],
];

function registered(names: readonly string[], place: number): Registered {
	const column = `column-${place}`;
	const description = datasetSchemaShape.parse({
		name: `patients-${place}`,
		key: "name",
		label: { kind: "none" },
		features: { scale: "none", columns: { [column]: { kind: "number", bounds: [0, 1] } } },
	});
	const rows = names.length;
	const [features, labels] = [new Float32Array(rows), new Float32Array(rows)];
	return { description, dataset: { features, labels, rows, columns: [column], labelNames: [], keys: names } };
}

let nodes: ComputingNodes;
let peers: readonly PeerId[];
let file: string;

beforeAll(async () => {
	const data = PATIENTS.map((names, place) => ({ patients: registered(names, place) }));
	nodes = await ComputingNodes.open("psi", [...data, {}]);
	peers = nodes.keys.map(({ peer }) => peer);
	file = `
name: common-patients
technique: psi
protocol: shares_of_zero
data: { set: patients, maximumRecords: 1000, from: [${peers.slice(0, 3).join(", ")}] }
privacy: { mechanism: none }
`;
});
afterAll(() => nodes.close());

it("lists at each of three organizations what all have, in one order, and nothing that two have alone", async () => {
	const answers = (await nodes.answersTo(file)) as ({ file: string } | undefined)[];
	expect(answers).toMatchObject([{ matches: 2, records: 2 }, { matches: 2 }, { matches: 2 }, undefined]);
	const lists = await Promise.all(
		answers.slice(0, 3).map(async (answer) => (await readFile(answer!.file, "utf8")).trim().split("\n")),
	);
	const names = lists.map((lines) =>
		lines.slice(1).map((line) => line.split(",")[2]!.slice(0, 1).toUpperCase()),
	);
	expect([...names[0]!].sort()).toEqual(["N", "Z"]);
	expect([names[1], names[2]]).toEqual([names[0], names[0]]);
	expect(nodes.fatal).toEqual([]);
});

it("tells only whom the job names", { tags: "slow" }, async () => {
	const answers = await nodes.answersTo(`${file}results: { to: [${peers[1]}] }\n`);
	expect(answers).toEqual([undefined, expect.objectContaining({ matches: 2 }), undefined, undefined]);
	expect(nodes.fatal).toEqual([]);
});

it("tells each which of its own records two of three have, whoever the other one is", {
	tags: "slow",
}, async () => {
	const answers = (await nodes.answersTo(`${file}results: { atLeast: 2 }\n`)) as (
		| { file: string }
		| undefined
	)[];
	expect(answers).toMatchObject([{ matches: 4, records: 5 }, { matches: 4 }, { matches: 4 }, undefined]);
	for (const [place, answer] of answers.slice(0, 3).entries()) {
		const list = await readFile(answer!.file, "utf8");
		for (const name of PATIENTS[place]!) expect(list.includes(name)).toBe(!name.startsWith("Al "));
	}
	expect(nodes.fatal).toEqual([]);
});

it("refuses a number of common records among many, and three organizations by a protocol for two", () => {
	expect(() => parseAnyJob(`${file}results: { kind: count }\n`, "job.yaml")).toThrow(
		"a count or sum requires x25519",
	);
	expect(() => parseAnyJob(`${file}results: { atLeast: 4 }\n`, "job.yaml")).toThrow(
		"at most the number of organizations",
	);
	expect(() => parseAnyJob(file.replace("shares_of_zero", "x25519"), "job.yaml")).toThrow(
		"of two organizations",
	);
});
