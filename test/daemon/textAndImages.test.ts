/** Text and images through the command line: from raw files to predictions and the export, alone and together. */
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runCli } from "../node/cli/cli.ts";
import { deepPng, dicomOf } from "../node/encoders/fixtures.ts";
import {
	COLORS,
	IMAGE_MODEL,
	plainPng,
	RED_JPEG,
	TEXT_MODEL,
	writeFiles,
} from "../node/encoders/tinyEncoders.ts";
import { HAS_RUNTIMES, python } from "../node/models/trees/python.ts";
import { Fleet } from "./fleet.ts";

const TEST = { timeout: 600_000 };
const EPSILON = ["--epsilon", "6"];

let fleet: Fleet;
const at = (name: string) => join(fleet.base, name);

beforeAll(async () => {
	fleet = await Fleet.start(3, () => ({
		budgets: { epsilon: 24, delta: 1e-5 },
		policy: {
			maximumEpsilon: 10,
			techniques: ["federated_learning", "query", "differential_privacy", "study"],
		},
	}));
	await writeFiles(at("words"), TEXT_MODEL);
	await writeFiles(at("colors"), IMAGE_MODEL);
}, TEST.timeout);
afterAll(() => fleet?.end());

async function althing(site: number, ...args: string[]) {
	return JSON.parse((await runCli(["--json", "--data-dir", fleet.node(site).directory, ...args])).stdout);
}

/** Only the note tells whether a record is urgent. Each patient has two. */
async function writeNotes(name: string, first: number): Promise<string> {
	const lines = Array.from({ length: 1200 }, (_, i) => {
		const isUrgent = i % 3 === 0;
		return `p${first + (i >> 1)},"${isUrgent ? "Pain" : "Calm"}, seen in room ${first + i}",${20 + (i % 59)},${isUrgent ? "yes" : "no"}\n`;
	});
	await writeFile(at(name), `patient,note,age,urgent\n${lines.join("")}`);
	return at(name);
}

/** Compares the node's predictions for a file with those of the exported script. */
async function expectSameInPython(folder: string, file: string, outputs: readonly number[][]): Promise<void> {
	expect(await readdir(folder)).toContain("predict.py");
	if (!HAS_RUNTIMES) return;
	const lines = (await python([join(folder, "predict.py"), file])).trim().split("\n").slice(1);
	const given = lines.map((line) => Number(line.split(",").at(-1)));
	expect(given).toEqual(outputs.map((row) => expect.closeTo(row.at(-1)!, 2)));
}

it.concurrent("trains on hashed words beside a derived number, by person and streamed", TEST, async () => {
	const file = await writeNotes("notes.csv", 0);
	const flags = [
		"--label",
		"urgent",
		"--text",
		"note",
		"--person",
		"patient",
		"--bounds",
		"age=0,100",
		"--stream",
	];
	const derived = ["--derive", "old=age > 60"];
	const { job } = await althing(0, "train", file, ...flags, ...derived, ...EPSILON, "--output", at("hashed"));

	await writeFile(at("new.csv"), 'age,note\n30,"Pain, seen in room 5"\n70,"Calm, seen in room 6"\n50,\n');
	const { classes, outputs } = await althing(0, "model", "predict", job, at("new.csv"));
	expect(classes.slice(0, 2)).toEqual(["yes", "no"]);
	await expectSameInPython(at("hashed"), at("new.csv"), outputs);
});

it.concurrent("trains on a folder of images, and names no rare class", TEST, async () => {
	const [red, blue] = [COLORS.red, COLORS.blue].map(plainPng);
	const images = Array.from({ length: 800 }, (_, i) =>
		i % 2 ? [`red/${i}.png`, red] : [`blue/${i}.png`, blue],
	);
	await writeFiles(at("scans"), { ...Object.fromEntries(images), "mr-smith/1.png": "not an image" });
	const args = [
		"train",
		at("scans"),
		"--encoder",
		at("colors"),
		"--event",
		"red",
		...EPSILON,
		"--output",
		at("colored"),
	];
	expect(await althing(1, ...args)).toMatchObject({ code: "data.bad_image", facts: { epsilonSpent: 0 } });

	await writeFile(at("scans/mr-smith/1.png"), red!);
	const { job } = await althing(1, ...args);
	expect(await readFile(at("colored/model-card.json"), "utf8")).not.toContain("smith");

	await writeFiles(at("unseen"), { "a.png": blue!, "b.jpg": RED_JPEG });
	const { outputs, ...named } = await althing(1, "model", "predict", job, at("unseen"));
	expect(named).toMatchObject({ files: ["a.png", "b.jpg"], classes: ["blue", "red"] });
	await expectSameInPython(at("colored"), at("unseen/a.png"), outputs.slice(0, 1));

	// The node takes an image's contents, and never opens a path.
	const byPath = fleet.node(1).call("model.predict", { job, rows: [[at("unseen/a.png")]] });
	await expect(byPath).rejects.toMatchObject({ code: "model.bad_input" });
});

it.concurrent("trains on DICOM files in the parts of a split, by patient", TEST, async () => {
	const scans = Array.from({ length: 1200 }, (_, i) => {
		const isBright = i % 4 < 2;
		const file = dicomOf(`${1000 + (i >> 1)}`, i);
		file.fill(isBright ? Uint8Array.of(0, 9) : Uint8Array.of(0, 2), file.length - 70);
		return [`${i < 1000 ? "train" : "test"}/${isBright ? "bright" : "dark"}/IM${i}`, file];
	});
	await writeFiles(at("dicom"), Object.fromEntries(scans));
	const flags = [
		"--encoder",
		at("colors"),
		"--categories",
		"label=bright,dark",
		"--event",
		"dark",
		...EPSILON,
	];
	const { job, unit } = await althing(2, "train", at("dicom"), ...flags, "--output", at("by-patient"));
	expect(unit).toBe("person");

	// Its upper bytes alone would be dark.
	const deep = deepPng([0, 4000, 4000, 4000]);
	await writeFiles(at("new-scans"), {
		IM0: scans[0]![1]!,
		IM2: scans[2]![1]!,
		"deep.png": deep,
		"deep.json": "",
	});
	const { classes, outputs } = await althing(2, "model", "predict", job, at("new-scans"));
	expect(classes).toEqual(["bright", "dark", "bright"]);
	await expectSameInPython(at("by-patient"), at("new-scans/deep.png"), outputs.slice(2));
});

it("trains at three organizations, whose dataset still serves other techniques", TEST, async () => {
	await fleet.found();
	const files = await Promise.all([1, 2, 3].map((site) => writeNotes(`site-${site}.csv`, 10_000 * site)));
	const drafting = ["--no-person", "--label", "urgent", "--text", "note", "--encoder", at("words")];
	const { description } = await althing(0, "data", "describe", files[0]!, ...drafting);
	const completed = description
		.replace("classes: FILL", "classes: [no, yes]")
		.replace("[ FILL, FILL ]", "[0, 100]")
		.replace(/^ +patient:.*\n/m, "")
		.replace(/^ignore:.*\n/m, "");
	await writeFile(at("notes.yaml"), `${completed}ignore: [patient]\n`);

	const add = (site: number) =>
		althing(site, "data", "add", "shared", files[site]!, "--schema", at("notes.yaml"));
	expect(await add(1)).toMatchObject({ code: "encoder.not_found" });
	for (const site of [1, 2]) await althing(site, "encoder", "add", at("words"));
	for (const site of [0, 1, 2]) expect(await add(site)).toMatchObject({ rows: 1200 });

	const training = ["train", "--data", "shared", "--federation", ...EPSILON, "--output", at("shared")];
	const { job } = await althing(0, ...training);
	await writeFile(at("long.csv"), `note,age\n${"Pain ".repeat(50)},30\ncalm,40\n`);
	const { classes, outputs } = await althing(0, "model", "predict", job, at("long.csv"));
	expect(classes).toEqual(["yes", "no"]);
	await expectSameInPython(at("shared"), at("long.csv"), outputs);

	const mean = (column: string) =>
		althing(
			0,
			"query",
			"mean",
			"--data",
			"shared",
			"--column",
			column,
			"--bounds",
			"0,100",
			"--epsilon",
			"1",
		);
	expect(await mean("age")).not.toHaveProperty("code");
	expect(await mean("note")).toMatchObject({ code: "query.not_numeric" });

	const refusal = { detail: expect.stringContaining("holds text or images") };
	expect(await althing(0, ...training, "--force", "--model", "boosted_trees")).toMatchObject(refusal);
});
