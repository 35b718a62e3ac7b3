/** A real trainer process behind the node's socket and `AttachedTrainer`, asked about one dataset after another. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { AlthingError } from "#crypto/error.ts";
import { openStore } from "#node/store/index.ts";
import { Approvals } from "#node/trainers/approvals.ts";
import type { Attached } from "#node/trainers/attachment.ts";
import { Attachments, withoutBuffers } from "#node/trainers/attachments.ts";
import { requireSame } from "#node/trainers/requirements.ts";
import { TRAINER_SOCKET, TrainerServer } from "#node/trainers/trainerServer.ts";
import type { Batch } from "#src/learning/batch.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { AttachedTrainer } from "#src/techniques/training/local/attachedTrainer.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";

const NAME = "replay";
/** Short enough that most gradients are clipped. */
const CLIPPING_NORM = 0.25;
/** The job's `rowsPerPerson`, if the trainer's unit is the person. */
export const ROWS_PER_PERSON = 4;

/** Values that JSON lacks are texts, such as "NaN". */
export interface TrainerRecord {
	readonly x: readonly (number | string | null)[];
	readonly y: number;
	/** Where the record raises. */
	readonly fault?: string;
	/** The ID that cases with persons group by. */
	readonly person?: string | number;
}

export interface Observation {
	/** Inputs of the noise additions, each in units of its declared sensitivity. */
	readonly sums: Readonly<Record<string, readonly number[]>>;
	/** Everything else: the model that a job with noise names, refusals, failures, and how the process ended. */
	readonly course: readonly unknown[];
	/** The digests of the training set and of the test set, under a fixed key. */
	readonly parts: readonly (readonly string[])[];
}

export interface TrainerBench {
	/**
	 * One round with all records in the batch and in the held-out part. Undefined if the process did not attach.
	 * @param name of a case
	 * @param batch the indices to ask about, instead of all
	 */
	observe(name: string, records: readonly TrainerRecord[], batch?: Batch): Promise<Observation | undefined>;
	close(): Promise<void>;
}

/** @param command runs `cases.py` */
export async function openBench(
	[program, ...options]: readonly [string, ...string[]],
	environment: NodeJS.ProcessEnv = {},
): Promise<TrainerBench> {
	const directory = await mkdtemp(join(tmpdir(), "althing-replay-"));
	const store = await openStore({ directory: join(directory, "store"), key: new Uint8Array(32) });
	const log = { warn: () => {} };
	const approvals = await Approvals.open({ store, directory, log });
	const folder = join(directory, "code");
	await mkdir(folder);
	await writeFile(join(folder, "model.txt"), NAME);
	await approvals.add({ name: NAME, folder });
	let onAttached = () => {};
	const attachments = new Attachments(approvals, directory, log, () => onAttached());
	const server = new TrainerServer(join(directory, TRAINER_SOCKET), attachments, 2 ** 24);
	await server.start();
	const env = { ...process.env, ...environment, ALTHING_DATA_DIR: directory };
	const child: ChildProcessWithoutNullStreams = spawn(program, options, { env });
	let errors = "";
	child.stderr.on("data", (text) => {
		errors += text;
	});
	const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
	const nextLine = async () => {
		const { done, value } = await lines.next();
		if (done) throw new Error(`${program} has ended: ${errors}`);
		return value;
	};
	return {
		async observe(name, records, batch) {
			const attaching = new Promise<undefined>((resolve) => {
				onAttached = () => resolve(undefined);
			});
			const ended = nextLine();
			child.stdin.write(`${JSON.stringify({ name, records })}\n`);
			if ((await Promise.race([attaching, ended])) !== undefined) return undefined;
			// A job with noise has no buffers, and names the starting model without them (node/trainers/attachedJobs.ts).
			const { attached, startWithoutBuffers: start } = attachments.brought(NAME)!;
			const parameters = withoutBuffers(attached, attachments.parametersOf(NAME, attached));
			const attachment = attachments.of(NAME);
			const { sums, course } = await round(attachments, attached, parameters, batch);
			if (attachment.attached !== undefined)
				await attachment.ask({ facts: { kind: "finished" }, arrays: { parameters } });
			return {
				sums,
				course: [
					[attached.layout, attached.base, start, attached.learningRateFactors],
					fitForOrganizations(attachments, attached),
					...course,
					await ended,
				],
				parts: await partsOf(attached),
			};
		},
		async close() {
			child.kill();
			attachments.close();
			await server.stop();
			await store.close();
			await rm(directory, { recursive: true });
		},
	};
}

/** Whether a job with `unit: client` takes the trainer. Such a job has no sums of single records to compare. */
function fitForOrganizations(attachments: Attachments, attached: Attached): string {
	try {
		requireSame(jobFor(attached, "client"), attached, attachments);
		return "fit to protect organizations";
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		return `${error.code}: ${error.message}`;
	}
}

async function partsOf({ records }: Attached): Promise<string[][]> {
	const { train, heldOut } = await records.dealt({ splitKey: new Uint8Array(32), countsOccurrences: true });
	return [train, heldOut].map(({ features }) =>
		Array.from(features, (record) => records.digests.subarray(8 * record, 8 * record + 8).join()),
	);
}

function batchOfAll(rows: number): Batch {
	return {
		features: Float32Array.from({ length: rows }, (_, record) => record),
		labels: new Float32Array(rows),
		rows,
	};
}

async function round(
	attachments: Attachments,
	attached: Attached,
	parameters: Float32Array,
	batch = batchOfAll(attached.records.count),
): Promise<Omit<Observation, "parts">> {
	const spec = jobFor(attached);
	const plan = planTraining(spec, { participants: 3, corruption: 0, minimumSurvivors: 3 });
	const trainer = new AttachedTrainer(spec, plan, batch);
	const course: unknown[] = [];
	trainer.begin({
		ask: (message) => attachments.of(NAME).ask(message),
		isChecked: false,
		onChecked: () => course.push("checked"),
		onFailure: ({ code }) => course.push(code),
	});
	try {
		requireSame(spec, attached, attachments);
		const clipping = { mode: "flat", norm: CLIPPING_NORM } as const;
		const { sum, withinNorm } = await trainer.clippedGradientSum(parameters, batch, clipping);
		const gradient = Array.from(sum, (value) => value / CLIPPING_NORM);
		const named = (attached.metrics ?? []).map((name) => ({ name, low: -1, high: 2 }));
		const {
			lossSum,
			correct,
			namedSums = [],
		} = await trainer.evaluate(parameters, batch, plan.lossBound, named);
		const own = Object.fromEntries(named.map(({ name }, at) => [`metric ${name}`, [namedSums[at]!]]));
		const loss = [lossSum / plan.lossBound];
		return { sums: { gradient, withinNorm: [withinNorm], loss, correct: [correct], ...own }, course };
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		return { sums: {}, course: [...course, error.code, error.message] };
	}
}

function jobFor({ layout, base, records }: Attached, unit?: "client") {
	const hasPersons = records.unit === "person";
	const person = hasPersons ? { person: "person" } : {};
	const label = { kind: "class", column: "y", classes: ["a", "b"] };
	const sampling = {
		samplingRate: 1,
		...(hasPersons && { unit: "person", rowsPerPerson: ROWS_PER_PERSON }),
	};
	return resolveJobSpec(
		checkJobSpec({
			name: NAME,
			technique: "federated_learning",
			data: { set: NAME, description: { name: NAME, label, features: { heldBy: "trainer" }, ...person } },
			model: { kind: "trainer", name: NAME, code: base, base, start: base, layout },
			training: { rounds: 1, optimizer: "sgd", ...(!unit && { expectedBatch: 200 }) },
			privacy: {
				mechanism: "distributed_gaussian",
				epsilon: 1,
				delta: 1e-6,
				clippingNorm: CLIPPING_NORM,
				...(unit ? { unit } : sampling),
			},
		}),
	);
}
