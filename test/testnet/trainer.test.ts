/** What `testnet --trainer` makes of a user's folder: which script, which records, which job. */
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import type { AlthingError } from "../../crypto/error.ts";
import type { RecordFile } from "../../testnet/dataSlices.ts";
import { parseOptions } from "../../testnet/options.ts";
import type { Organization } from "../../testnet/organizations.ts";
import { dealOwnRecords } from "../../testnet/trainer/ownRecords.ts";
import { OwnTrainer } from "../../testnet/trainer/ownTrainer.ts";
import { Script } from "../../testnet/trainer/script.ts";
import { readTrainerFolder } from "../../testnet/trainer/trainerFolder.ts";
import { trainerJob } from "../../testnet/trainer/trainerJob.ts";

let folder: string;

beforeEach(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-trainer-"));
});

afterEach(async () => {
	await rm(folder, { recursive: true, force: true });
});

async function file(name: string, contents: string | Buffer): Promise<string> {
	const path = join(folder, name);
	await mkdir(join(path, ".."), { recursive: true });
	await writeFile(path, contents);
	return path;
}

async function written(files: readonly RecordFile[]): Promise<Buffer[]> {
	return Promise.all(
		files.map(async (one, index) => {
			const path = join(folder, `dealt-${index}`);
			await one.write(path);
			return readFile(path);
		}),
	);
}

it("refuses two nodes before starting any, and advises the sizes that work", async () => {
	await file("train.py", 'althing.train("ward", Net())\n');
	const open = (nodes: string) => {
		const options = parseOptions(["--trainer", folder, "--nodes", nodes]);
		return OwnTrainer.open(options.trainer!, options);
	};
	await expect(open("2")).rejects.toMatchObject({
		code: "usage.invalid",
		message:
			"Job ward cannot run with 2 organizations: on a testnet, its secure aggregation needs at least three. Use --nodes 3 to 20.",
	});
	expect((await open("3")).records).toHaveLength(3);
});

describe("the trainer's folder", () => {
	it("is started by its script, and named as the script says", async () => {
		await file("Ward 7/train.py", 'import althing_node.torch as althing\nalthing.train("ward-cnn", Net())\n');
		await file("Ward 7/patients.csv", "a,b\n1,2\n");
		const path = join(folder, "Ward 7");
		expect(await readTrainerFolder(path, [])).toEqual({
			path,
			name: "ward-cnn",
			command: ["python3", join(path, "train.py")],
			table: join(path, "patients.csv"),
		});
	});

	it("may bring its own Python, its job's name for the trainer, or any command", async () => {
		await file("a/fit.py", "serve(name)");
		await file("a/.venv/bin/python", "");
		expect((await readTrainerFolder(join(folder, "a"), [])).command).toEqual([
			join(folder, "a/.venv/bin/python"),
			join(folder, "a/fit.py"),
		]);
		await file("a/job.yaml", "model: { kind: trainer, name: icu }\n");
		const { name, command } = await readTrainerFolder(join(folder, "a"), ["Rscript", "fit.py", "--fast"]);
		expect(name).toBe("icu");
		expect(command).toEqual(["Rscript", join(folder, "a/fit.py"), "--fast"]);
	});

	it("is refused without a script to start, with what to say", async () => {
		await file("b/one.py", "");
		await file("b/two.py", "");
		await expect(readTrainerFolder(join(folder, "b"), [])).rejects.toThrow(/has no train.py.*one.py/);
		await expect(readTrainerFolder(join(folder, "none"), [])).rejects.toThrow(/no folder/);
	});
});

describe("records of the user's own", () => {
	it.each([
		["Unix", "\n", "latin1", false],
		["Windows", "\r\n", "latin1", false],
		["packed", "\n", "latin1", true],
		["UTF-16", "\r\n", "utf16le", false],
	] as const)("are dealt as a %s file has them", async (_, end, encoding, isPacked) => {
		const rows = Array.from({ length: 60 }, (_unused, row) => {
			const note = row % 7 === 0 ? `"says ""no"";${end} twice"` : "fine";
			return `${row};${note};${row % 3 === 0 ? "krank" : "gesünd"}${end}`;
		});
		const start = encoding === "utf16le" ? "\ufeff" : "";
		const text = Buffer.from(`${start}nr;note;outcome${end}${rows.join("")}`, encoding);
		const path = await file("data/cases.csv", isPacked ? gzipSync(text) : text);
		const { label, files } = await dealOwnRecords(path, 3, { folder, column: "outcome" });
		expect(label).toEqual({ kind: "class", column: "outcome", classes: ["gesünd", "krank"] });
		expect(files.map(({ name }) => name)).toEqual(Array(3).fill(join("data", "cases.csv")));
		const parts = (await written(files)).map((part) =>
			(isPacked ? gunzipSync(part) : part).toString(encoding),
		);
		const header = `${start}nr;note;outcome${end}`;
		for (const part of parts) expect(part.startsWith(header)).toBe(true);
		const dealt = parts.map((part) => part.slice(header.length)).join("");
		expect(dealt).toHaveLength(rows.join("").length);
		for (const row of rows) expect(dealt).toContain(row);
	});

	it("may be files in a folder for each class", async () => {
		for (let place = 0; place < 20; place++)
			await file(`scans/${place % 2 ? "ill" : "well"}/${place}.png`, "x");
		const { label, files } = await dealOwnRecords(join(folder, "scans"), 2, { folder });
		expect(label).toMatchObject({ kind: "class", classes: ["ill", "well"] });
		const own = join(folder, "own");
		await files[0]!.write(own);
		expect((await readdir(own)).sort()).toEqual(["ill", "well"]);
		expect((await readdir(own, { recursive: true })).filter((name) => name.endsWith(".png"))).toHaveLength(
			files[0]!.rows,
		);
	});

	it("are refused without the column that was named", async () => {
		const path = await file("a.csv", "age,outcome\n1,yes\n2,no\n");
		await expect(dealOwnRecords(path, 2, { folder, column: "result" })).rejects.toThrow(/age, outcome/);
	});
});

describe("the trainer's job", () => {
	const description = {
		name: "ward",
		label: { kind: "class" as const, column: "y", classes: ["a", "b"] },
		features: { heldBy: "trainer" as const, scale: "none" as const },
	};
	const request = { trainer: "ward", records: 1000, description, options: {} };

	it("is private by default, with a batch that suits the records", async () => {
		const { training, traits } = await trainerJob({ ...request, options: { epsilon: 3, rounds: 7 } });
		expect(training.training).toMatchObject({ algorithm: "fedsgd", rounds: 7, expectedBatch: 200 });
		expect(traits.promise).toMatchObject({ epsilon: 3 });
	});

	it("takes many small steps, unless its file chooses any of them", async () => {
		const promised = await file("promise.yaml", "privacy: { epsilon: 2 }\n");
		expect((await trainerJob({ ...request, file: promised })).training).toMatchObject({
			training: { rounds: 200, serverLearningRate: 0.014, momentum: 0.5 },
			privacy: { epsilon: 2, samplingRate: 0.1 },
		});
		const clipped = await file("clipped.yaml", "privacy: { clippingNorm: 2 }\n");
		expect((await trainerJob({ ...request, file: clipped })).training).toMatchObject({
			training: { rounds: 40, serverLearningRate: 0.02, momentum: 0.9, evaluateEveryRounds: 1 },
			privacy: { samplingRate: 0.25 },
		});
	});

	it("keeps the usual promise where its file changes single privacy settings", async () => {
		const path = await file("job.yaml", "privacy: { clippingNorm: 2, samplingRate: 0.5 }\n");
		const { training } = await trainerJob({ ...request, file: path });
		expect(training.privacy).toMatchObject({
			mechanism: "distributed_gaussian",
			epsilon: 8,
			clippingNorm: 2,
		});
		expect(training.training).toMatchObject({ optimizer: "adam", expectedBatch: 400 });
	});

	it("runs the script's own loop with its arguments if the file asks for it", async () => {
		const model = "model: { kind: trainer, name: any, loop: epoch, arguments: { lr: 0.5 } }";
		const path = await file(
			"job.yaml",
			`${model}\nprivacy: { mechanism: none }\ntraining: { patience: 2 }\n`,
		);
		const { training: spec, options } = await trainerJob({ ...request, file: path });
		expect(spec).toMatchObject({ model: { loop: "epoch" }, training: { rounds: 10, patience: 2 } });
		expect(options).toEqual(["--lr=0.5"]);
		await expect(trainerJob({ ...request, file: await file("noise.yaml", model) })).rejects.toThrow(
			"mechanism: none",
		);
	});

	it("is what its file says, and suits that where the file says nothing", async () => {
		const path = await file(
			"job.yaml",
			"privacy: { mechanism: none }\ntraining: { localLearningRate: 0.3 }\n",
		);
		const { training } = await trainerJob({ ...request, file: path });
		expect(training.training).toMatchObject({ algorithm: "fedavg", localLearningRate: 0.3 });
		const stepped = await file("steps.yaml", "training: { serverLearningRate: 0.1 }\n");
		const { training: own } = await trainerJob({ ...request, file: stepped });
		expect(own.training).toMatchObject({ rounds: 40, optimizer: "sgd", serverLearningRate: 0.1 });
		const wrong = await file("wrong.yaml", "training: { rouns: 3 }\n");
		await expect(trainerJob({ ...request, file: wrong })).rejects.toThrow(/rouns/);
		const list = await file("list.yaml", "training: [3]\n");
		await expect(trainerJob({ ...request, file: list })).rejects.toThrow(/training must be a mapping/);
	});
});

describe("the trainer's script", () => {
	it("finds its records as sent code does", async () => {
		const organization = { name: "North Clinic", home: folder, dataDirectory: folder } as Organization;
		const failure = Promise.withResolvers<AlthingError>();
		const command = [process.execPath, "--eval", "console.log(process.env.ALTHING_RECORDS)"];
		new Script({ organization, command, folder, records: "/north/wards.csv" }, failure.resolve).start(1);
		expect((await failure.promise).message).toContain("/north/wards.csv");
	});

	it("does not get the user's credentials for a real node", async () => {
		vi.stubEnv("ALTHING_TRAINER_CREDENTIALS", "wards.credentials");
		onTestFinished(() => void vi.unstubAllEnvs());
		const organization = { name: "North Clinic", home: folder, dataDirectory: folder } as Organization;
		const failure = Promise.withResolvers<AlthingError>();
		const command = [process.execPath, "--print", "'has: ' + ('ALTHING_TRAINER_CREDENTIALS' in process.env)"];
		new Script({ organization, command, folder }, failure.resolve).start(1);
		expect((await failure.promise).message).toContain("has: false");
	});

	it.each([
		["throw new Error('No such patient')", /exit code 1[\s\S]*No such patient/],
		[
			"console.error(`ModuleNotFoundError: No module named 'xgboost'`); process.exit(1)",
			/xgboost is not installed/,
		],
		["console.log('done')", /never asked for a job[\s\S]*done/],
	])("is quoted when it ends before its job: %s", async (code, message) => {
		const organization = { name: "North Clinic", home: folder, dataDirectory: folder } as Organization;
		const failure = Promise.withResolvers<AlthingError>();
		const command = [process.execPath, "--eval", code];
		new Script({ organization, command, folder }, failure.resolve).start(1);
		expect((await failure.promise).message).toMatch(message);
	});
});
