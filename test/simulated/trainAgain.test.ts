/** Members whose files differ from the proposal, and trainings that are repeated on new exports. */
import { existsSync } from "node:fs";
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { seededRandomForTests } from "../../testnet/simulate/seededRandom.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { eventually } from "../eventually.ts";
import { runCli, startCli } from "../node/cli/cli.ts";

/** The fewest that an additive model takes. */
const ROUNDS = 50;

let fleet: Fleet;
let [a, b, c] = [] as unknown as [FleetNode, FleetNode, FleetNode];

beforeAll(async () => {
	fleet = await Fleet.start(3, () => ({ policy: { autoApproveJobs: false }, budgets: { epsilon: 24 } }));
	[a, b, c] = fleet.nodes as [FleetNode, FleetNode, FleetNode];
	await fleet.found({ privacyFloor: { allowExactResults: true } });
});

afterAll(() => fleet?.end());

/** Age and the marker raise the hazard. */
function drawPatients(seed: number, rows: number) {
	const random = seededRandomForTests(seed);
	return Array.from({ length: rows }, () => {
		const [age, marker, isFemale] = [30 + 55 * random(), 1 + 9 * random(), random() < 0.5];
		const days = (-Math.log(random()) * 1500) / Math.exp((age - 57) / 9 + (marker - 5.5) / 3);
		const end = 800 + 1200 * random();
		return {
			age,
			marker,
			isFemale,
			weight: 50 + 30 * (random() + random()),
			days: 1 + Math.min(days, end),
			died: days < end,
		};
	});
}

type Patient = ReturnType<typeof drawPatients>[number];
type Export = Record<string, (patient: Patient) => string>;

const PLAIN: Export = {
	age: ({ age }) => age.toFixed(1),
	sex: ({ isFemale }) => (isFemale ? "female" : "male"),
	weight: ({ weight }) => weight.toFixed(1),
	marker: ({ marker }) => marker.toFixed(2),
	days: ({ days }) => days.toFixed(0),
	died: ({ died }) => (died ? "yes" : "no"),
};
/** It has other names, spellings and units, and no marker. */
const OTHER: Export = {
	AGE: PLAIN.age!,
	Gender: ({ isFemale }) => (isFemale ? "F" : "M"),
	weight_lb: ({ weight }) => (2.2046 * weight).toFixed(1),
	months: ({ days }) => (days / 30.4375).toFixed(2),
	Deceased: ({ died }) => (died ? "dead" : "alive"),
};

async function write(
	node: FleetNode,
	name: string,
	columns: Export,
	patients: readonly Patient[],
): Promise<string> {
	const lines = patients.map((patient) => Object.values(columns).map((format) => format(patient)));
	await writeFile(join(node.directory, name), `${[Object.keys(columns), ...lines].join("\n")}\n`);
	return name;
}

const start = (node: FleetNode, command: string) =>
	startCli(["--data-dir", node.directory, ...command.split(" ")], { cwd: node.directory });

async function succeed(node: FleetNode, command: string): Promise<string> {
	const { code, stdout, stderr } = await start(node, command).ended;
	expect(code, stderr).toBe(0);
	return stderr + stdout;
}

async function listDeliveries(node: FleetNode, name: string) {
	const { deliveries = [] } = await node.call("data.show", { name });
	return deliveries.map(({ first, last, accounts, epsilonSpent = 0 }) => ({
		first,
		last,
		accounts,
		epsilonSpent,
	}));
}

it("maps a member's file before anything is spent, and trains again on new deliveries", {
	timeout: 300_000,
}, async () => {
	const path = join(a.directory, await write(a, "a.csv", PLAIN, drawPatients(1, 2500)));
	const file = { path, ignore: ["days"] };
	const terms = { label: "died", epsilon: 4, rounds: ROUNDS, federation: true, name: "deaths" };
	const job = (await a.call("train.start", { file, ...terms })).proposed!.measurement!;
	await succeed(
		b,
		`job approve deaths --wait 60 --file ${await write(b, "b.csv", PLAIN, drawPatients(2, 2500))}`,
	);

	// The command stops with everything that differs, and the proposer hears of it.
	const patients = drawPatients(3, 2500);
	const approve = `job approve deaths --wait 60 --file ${await write(c, "c.csv", OTHER, patients)}`;
	const stopped = await start(c, approve).ended;
	expect(stopped.code).toBe(1);
	for (const text of [
		"F -> female",
		"lb to kg",
		"absent",
		"dead -> yes",
		"--accept-mapping",
		"--mapping deaths.mapping.yaml",
	])
		expect(stopped.stderr).toContain(text);
	expect((await c.call("data.list", {})).datasets).toEqual([]);
	const waiting = async (node: FleetNode) => (await node.call("job.status", { job })).now?.message;
	await eventually(async () => expect(await waiting(a)).toMatch(/The file of .* did not fit: its columns/));
	expect(await waiting(b)).not.toContain("did not fit");

	await succeed(c, `${approve} --mapping deaths.mapping.yaml`);
	const training = await a.until(
		"the training",
		async () => (await a.call("train.progress", { job })).training,
	);
	const [, , atMember] = await Promise.all(fleet.nodes.map((node) => node.untilCompleted(training)));
	expect(atMember!.fileWarnings).toBeUndefined();
	const { participants, disclosure } = await a.call("job.show", { job });
	expect(participants.find(({ peer }) => peer === c.peer)?.reason).toMatch(/the file lacks "marker"$/);
	expect(disclosure?.items.map(({ id }) => id)).toContain("file_fit");

	// The member that lacks a column gets calibrated predictions for files in its own terms.
	const unseen = drawPatients(4, 1000);
	const predicted = await start(
		c,
		`model predict ${training} ${join(c.directory, await write(c, "unseen.csv", OTHER, unseen))} --json`,
	).ended;
	expect(predicted.code, predicted.stdout).toBe(0);
	const risks: number[] = JSON.parse(predicted.stdout).outputs.map(([, died]: number[]) => died);
	const average = (values: readonly number[]) => values.reduce((sum, value) => sum + value) / values.length;
	const rate = average(unseen.map(({ died }) => Number(died)));
	expect(Math.abs(average(risks) - rate)).toBeLessThan(0.1);
	expect(average(unseen.map(({ died }, row) => (risks[row]! - Number(died)) ** 2))).toBeLessThan(
		0.75 * rate * (1 - rate),
	);

	// The proposer has a new file, one member's file has grown, and the other's new export has changed its unit.
	const again = start(a, `train --again deaths ${await write(a, "march.csv", PLAIN, drawPatients(5, 600))}`);
	await again.noted("Added 600 records as delivery 2");
	const request = await b.until("the request", async () => (await b.call("inbox.list", {})).requests[0]);
	const { summary, brief } = await b.call("inbox.show", { request: request.id });
	expect(summary).toMatch(/epsilon 4$/);
	expect(brief!.find(({ name }) => name === "Cost")!.text).toContain("The model's epsilon is 4.");
	await write(b, "b.csv", PLAIN, [...drawPatients(2, 2500), ...drawPatients(6, 600)]);
	expect(await succeed(b, "job approve deaths --wait 60 --file b.csv")).toContain(
		"3100 records replace delivery 1",
	);
	const inKilograms = await write(
		c,
		"march.csv",
		{ ...OTHER, weight_lb: PLAIN.weight! },
		drawPatients(7, 600),
	);
	expect((await start(c, `job approve deaths --wait 60 --file ${inKilograms}`).ended).stderr).toContain(
		"data.mapping_needed",
	);
	await succeed(c, `job approve deaths --file ${await write(c, "march.csv", OTHER, drawPatients(7, 600))}`);
	expect(await again.ended).toMatchObject({ code: 0 });

	const { jobs } = await a.call("job.list", {});
	expect(jobs.filter(({ technique }) => technique === "query")).toHaveLength(1);
	const [earlier, added] = await listDeliveries(c, "deaths");
	expect(added!.epsilonSpent).toBeLessThanOrEqual(4);
	expect(earlier!.epsilonSpent).toBeGreaterThan(4);
	expect(await listDeliveries(b, "deaths")).toMatchObject([{ accounts: [1] }]);
	expect(existsSync(join(a.directory, "model", "model.onnx"))).toBe(true);
});

it("converts the time and the event of an exact survival model, and repeats it", async () => {
	const flags = "--time days --event died --horizons 365 --exact --federation --name survival --output first";
	const first = start(a, `train ${await write(a, "cohort.csv", PLAIN, drawPatients(11, 400))} ${flags}`);
	await first.noted("Proposed as job survival");
	await succeed(
		b,
		`job approve survival --wait 60 --file ${await write(b, "cohort.csv", PLAIN, drawPatients(12, 400))}`,
	);
	const file = await write(c, "cohort.csv", OTHER, drawPatients(13, 400));
	expect(await succeed(c, `job approve survival --wait 60 --file ${file} --accept-mapping`)).toContain(
		"months to days",
	);
	expect(await first.ended).toMatchObject({ code: 0 });
	expect((await c.call("data.show", { name: "survival" })).mapping).toMatchObject({
		days: { column: "months", factor: 30.4375 },
		marker: { absent: true },
	});

	const again = start(
		a,
		`train --again survival ${await write(a, "later.csv", PLAIN, drawPatients(14, 100))} --output second`,
	);
	await again.noted("Submitted job");
	const withNewValue = {
		...PLAIN,
		sex: ({ age, isFemale }: Patient) => (age > 70 ? "diverse" : ["male", "female"][Number(isFemale)]!),
	};
	const later = await write(b, "later.csv", withNewValue, drawPatients(16, 100));
	expect(await succeed(b, `job approve survival --wait 60 --file ${later}`)).toMatch(
		/"diverse"\. Taking part shares/,
	);
	await succeed(
		c,
		`job approve survival --wait 60 --file ${await write(c, "later.csv", OTHER, drawPatients(15, 100))}`,
	);
	expect(await again.ended).toMatchObject({ code: 0 });
	expect((await a.call("train.choices", { name: "survival" })).choices).toMatchObject({
		exact: true,
		time: "days",
		horizons: [365],
	});
	expect(await listDeliveries(c, "survival")).toHaveLength(2);
	expect(await readFile(join(a.directory, "second", "effects.json"), "utf8")).toContain('"diverse"');
});

it("keeps the budget right for each form of export, alone", async () => {
	const months = [21, 22, 23, 24].map((seed) => drawPatients(seed, 700));
	const file = { path: join(b.directory, await write(b, "visits.csv", PLAIN, months[0]!)), ignore: ["days"] };
	const { job, dataset } = (await b.call("train.start", { file, label: "died", epsilon: 4, rounds: ROUNDS }))
		.started!;
	await b.untilCompleted(job);
	const { records: schema } = await b.call("data.show", { name: dataset });
	const trainAgain = async (name?: string) => {
		const { started, delivered } = await b.call("train.start", {
			again: dataset,
			file: name ? { path: join(b.directory, name) } : undefined,
		});
		await b.untilCompleted(started!.job);
		return delivered!.delivery;
	};

	await write(b, "visits.csv", PLAIN, months.slice(0, 2).flat());
	expect((await start(b, "train visits.csv --label died --ignore days --epsilon 4").ended).stderr).toContain(
		`--again ${dataset}`,
	);
	expect(await trainAgain()).toMatchObject({ change: "corrected", first: 1, newAccount: false, rows: 1400 });
	expect(await trainAgain(await write(b, "march.csv", PLAIN, months[2]!))).toMatchObject({
		change: "added",
		newAccount: true,
		sharesEarlierBudget: false,
	});
	await expect(trainAgain("march.csv")).rejects.toMatchObject({ code: "data.nothing_new" });
	expect((await start(b, "train visits.csv --label died --ignore days --epsilon 4").ended).stderr).toContain(
		`--again ${dataset}`,
	);

	// A new spelling of the label would otherwise count as the first class.
	await write(b, "spelled.csv", { ...PLAIN, died: OTHER.Deceased! }, months[3]!);
	await expect(trainAgain("spelled.csv")).rejects.toMatchObject({ code: "data.unknown_label" });

	// A file that repeats only some records would count them twice, or lose the others.
	for (const repeated of [70, 300]) {
		await write(b, "partly.csv", PLAIN, [...months[2]!.slice(0, repeated), ...months[3]!]);
		await expect(trainAgain("partly.csv")).rejects.toMatchObject({ code: "data.known_records" });
	}

	const before = await listDeliveries(b, dataset);
	await rm(join(b.directory, "visits.csv"));
	await writeFile(join(b.directory, "model"), "");
	await succeed(b, `train --again ${dataset} ${await write(b, "all.csv", PLAIN, months.flat())}`);
	expect(existsSync(join(b.directory, "model-2", "model.onnx"))).toBe(true);
	const [whole, ...others] = await listDeliveries(b, dataset);
	expect([whole, others]).toMatchObject([{ first: 1, last: 2, accounts: [1, 2] }, []]);
	expect(whole!.epsilonSpent).toBeGreaterThan(before[0]!.epsilonSpent);
	expect((await b.call("data.show", { name: dataset })).records).toEqual(schema);
	expect((await runCli(["train", "--again", dataset, "--epsilon", "1"])).code).toBe(2);
});
