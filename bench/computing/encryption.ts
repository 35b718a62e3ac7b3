/**
 * Measures sums and regressions under homomorphic encryption. Regressions run on vertically split datasets
 * and are compared with plaintext ones.
 */
import { join } from "node:path";
import { coefficientCount } from "../../crypto/homomorphic/coefficientRing.ts";
import { MatrixOwner, productLayout, VectorOwner } from "../../crypto/homomorphic/maskedProducts.ts";
import { KeyPart, openSum, type Proven, PublicKeyOfAll } from "../../crypto/homomorphic/sharedKey.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { loadCatalogDataset } from "../../node/data/catalogRecords.ts";
import { catalog } from "../../src/data/catalog.ts";
import type { Dataset } from "../../src/data/dataset.ts";
import { type DatasetSchema, prepare } from "../../src/data/schema.ts";
import type { Part } from "../../src/techniques/homomorphic/regression/messages.ts";
import { planEncrypted, recordsOf } from "../../src/techniques/homomorphic/regression/plan.ts";
import {
	decayOf,
	type EncryptedJob,
	encryptedJobSchema,
	learningRateOf,
	trainedRecords,
} from "../../src/techniques/homomorphic/regression/specification.ts";
import { trainStage } from "../../src/techniques/homomorphic/regression/training.ts";
import type { StageRecords } from "../../src/techniques/homomorphic/regression/workerTasks.ts";
import { type Bench, type Cell, cpuSeconds, median } from "../bench.ts";

interface Options {
	readonly [name: string]: readonly number[];
	readonly steps: readonly number[];
	readonly columns: readonly number[];
}

const SETS = ["breast-cancer", "spambase"];
const REPETITIONS = 7;

export const encryption: Bench<Options> = {
	name: "encryption",
	summary: "sums and regressions under homomorphic encryption",
	options: {
		steps: { description: "gradient descent steps", default: [100] },
		columns: { description: "of one organization, for the table of single products", default: [16, 64] },
	},
	libraries: ["node-seal"],
	notes: [
		"All organizations run in one process, one after the other; times are one's processor time.",
		"The submitter holds the first half of the columns. The plaintext baseline runs the same steps over all columns, with the exact sigmoid.",
	],
	async run({ steps, columns }) {
		const trainings: Readonly<Record<string, Cell>>[] = [];
		for (const set of SETS) for (const count of steps) trainings.push(await trainingOf(set, count));
		const products: Readonly<Record<string, Cell>>[] = [];
		for (const securityBits of [128, 192] as const)
			for (const count of columns) products.push(await productOf(securityBits, count));
		const sums = [await sumOf(128), await sumOf(192)];
		return [
			{ title: "logistic regression", rows: trainings },
			{ title: "columns of 512 records times an encrypted vector", rows: products },
			{ title: "a sum under a key of all: one organization", rows: sums },
		];
	},
};

async function trainingOf(set: string, steps: number): Promise<Readonly<Record<string, Cell>>> {
	const { description } = catalog.get(set) as { readonly description: DatasetSchema };
	const dataset = prepare(
		await loadCatalogDataset(set, join(import.meta.dirname, "../../data")),
		description,
	);
	const spec = encryptedJobSchema.parse({
		name: set,
		technique: "homomorphic_encryption",
		data: { set, records: dataset.rows },
		model: { kind: "logistic_regression" },
		training: { steps, batch: Math.min(512, Math.floor(dataset.rows * 0.75)) },
		privacy: { mechanism: "none" },
	});
	// Use the same permutation at both organizations. It is needed because the files are sorted by class.
	const order = Array.from({ length: dataset.rows }, (_, i) => (i * 7919) % dataset.rows);
	const half = Math.ceil(dataset.columns.length / 2);
	const digest = randomBytes(32);
	let parts: readonly (Part | undefined)[] = [undefined, undefined];
	for (let stage = 0; stage < planEncrypted(spec, 2).stages; stage++) {
		const sides = [0, 1].map((place) => {
			const [from, to] = place === 0 ? [0, half] : [half, dataset.columns.length];
			return { digest, ...recordsOfStage(spec, stage, dataset, order, from, to, place === 0) };
		});
		parts = await inTurns(sides.map((records, place) => trainStage(spec, stage, records, parts[place])));
	}
	const submitter = parts[0] as Part;
	return {
		"data set": set,
		records: trainedRecords(spec),
		columns: dataset.columns.length,
		steps,
		"accuracy encrypted": submitter.evaluation?.together ?? Number.NaN,
		"accuracy in the clear": accuracyInTheClear(spec, dataset, order),
		"accuracy submitter alone": submitter.evaluation?.alone ?? Number.NaN,
		"ms a step": submitter.encryptedMs / steps,
		"ms a step in the clear": submitter.plainMs / steps,
		"MB a step": submitter.sentBytes / steps / 1e6,
	};
}

function recordsOfStage(
	spec: EncryptedJob,
	stage: number,
	{ features, labels, columns }: Dataset,
	order: readonly number[],
	from: number,
	to: number,
	holdsLabels: boolean,
): Omit<StageRecords, "digest"> {
	const taken = (places: readonly number[]) =>
		Float64Array.from(
			places.flatMap((place) => {
				const at = (order[place] as number) * columns.length;
				return [...features.subarray(at + from, at + to), ...(holdsLabels ? [1] : [])];
			}),
		);
	const labelled = (places: readonly number[]) =>
		Float64Array.from(places, (place) => labels[order[place] as number] as number);
	const trained = [...recordsOf(spec, stage)];
	const heldOut = order.map((_, place) => place).slice(trainedRecords(spec));
	return {
		names: [...columns.slice(from, to), ...(holdsLabels ? ["constant"] : [])],
		features: taken(trained),
		heldOutFeatures: taken(heldOut),
		trainedRecords: trainedRecords(spec),
		units: {},
		...(holdsLabels ? { labels: labelled(trained), heldOutLabels: labelled(heldOut) } : {}),
	};
}

async function inTurns(sides: readonly ReturnType<typeof trainStage>[]): Promise<readonly Part[]> {
	let said: readonly Uint8Array[] = [new Uint8Array(), new Uint8Array()];
	for (;;) {
		const next = [];
		// Run sequentially, because each run is timed.
		for (const [place, side] of sides.entries()) next.push(await side.next(said[1 - place] as Uint8Array));
		if (next.every(({ done }) => done === true)) return next.map(({ value }) => value as Part);
		said = next.map(({ value }) => value as Uint8Array);
	}
}

function accuracyInTheClear(
	spec: EncryptedJob,
	{ features, labels, columns }: Dataset,
	order: readonly number[],
): number {
	const { steps, batch } = spec.training;
	const [learningRate, decay] = [learningRateOf(spec), decayOf(spec)];
	const width = columns.length;
	const weights = new Float64Array(width + 1);
	const scoreOf = (row: number) =>
		features
			.subarray(row * width, (row + 1) * width)
			.reduce((sum, value, j) => sum + value * (weights[j] as number), weights[width] as number);
	for (let step = 0; step < steps; step++) {
		const sums = new Float64Array(width + 1);
		for (let i = 0; i < batch; i++) {
			const row = order[(step * batch + i) % trainedRecords(spec)] as number;
			const error = 1 / (1 + Math.exp(-scoreOf(row))) - (labels[row] as number);
			for (let j = 0; j <= width; j++)
				sums[j] = (sums[j] as number) + error * (j === width ? 1 : (features[row * width + j] as number));
		}
		for (let j = 0; j <= width; j++)
			weights[j] =
				(weights[j] as number) -
				learningRate * ((sums[j] as number) / batch + decay * (weights[j] as number));
	}
	const heldOut = order.slice(trainedRecords(spec));
	return heldOut.filter((row) => scoreOf(row) > 0 === (labels[row] === 1)).length / heldOut.length;
}

async function productOf(securityBits: 128 | 192, columns: number): Promise<Readonly<Record<string, Cell>>> {
	const records = 512;
	const owner = await VectorOwner.create(securityBits);
	const other = await MatrixOwner.create(securityBits, owner.publicKey);
	const layout = productLayout(securityBits, columns, records);
	const vector = Float64Array.from({ length: records }, (_, i) => (i % 200) - 100);
	const matrix = Float64Array.from({ length: records * columns }, (_, i) => (i % 3001) - 1500);
	const times = { encrypt: [] as number[], multiply: [] as number[], decrypt: [] as number[] };
	let bytes = 0;
	for (let i = 0; i < REPETITIONS; i++) {
		const encrypted = timed(times.encrypt, () => owner.encrypt(vector));
		const { replies } = timed(times.multiply, () => other.multiply([encrypted], [matrix], layout));
		timed(times.decrypt, () => owner.open(replies, layout));
		bytes = [encrypted, ...replies].reduce((sum, { length }) => sum + length, 0);
	}
	owner.free();
	other.free();
	return {
		"security bits": securityBits,
		columns,
		"encrypt ms": median(times.encrypt),
		"multiply ms": median(times.multiply),
		"decrypt ms": median(times.decrypt),
		MB: bytes / 1e6,
	};
}

/** Measures two organizations. With more, the checks and bytes apply per other organization. */
async function sumOf(securityBits: 128 | 192): Promise<Readonly<Record<string, Cell>>> {
	const context = { securityBits, common: randomBytes(32) };
	const ownMs: number[] = [];
	const checkMs: number[] = [];
	const timedAsync = async <Result>(into: number[], compute: () => Promise<Result>) => {
		const before = process.cpuUsage();
		const result = await compute();
		const { user, system } = process.cpuUsage(before);
		into.push((user + system) / 1000);
		return result;
	};
	const first = await KeyPart.create(context, 0);
	const second = await timedAsync(ownMs, () => KeyPart.create(context, 1));
	const publicParts = [first.publicPart, second.publicPart];
	const keys = [
		await timedAsync(checkMs, () => PublicKeyOfAll.create(context, publicParts, 0)),
		await PublicKeyOfAll.create(context, publicParts, 1),
	];
	const numbers = new BigUint64Array(coefficientCount(securityBits)).fill(7n);
	const encrypted = keys.map((key) => timed(ownMs, () => key.encrypt(numbers)));
	const sum = timed(checkMs, () => (keys[0] as PublicKeyOfAll).sum(encrypted));
	const parts = [first, second].map((part) => timed(ownMs, () => part.decryptPart(sum)));
	const [sevens] = await timedAsync(ownMs, () => openSum(securityBits, sum, parts));
	if (sevens !== 14n) throw new Error("The sum is wrong.");
	for (const one of [first, second, ...keys]) one.free();
	const sent = [first.publicPart, encrypted[0] as Proven].flatMap(({ content, proof }) => [content, proof]);
	// Both organizations were timed, so take one organization's times.
	const [making = 0, encrypting = 0, , decrypting = 0, , opening = 0] = ownMs;
	return {
		"security bits": securityBits,
		numbers: Math.floor(numbers.length / 3),
		"own work ms": making + encrypting + decrypting + opening,
		"checks ms, for each other": checkMs.reduce((all, ms) => all + ms, 0),
		"MB sent to each other":
			[...sent, parts[0] as Uint8Array].reduce((all, { length }) => all + length, 0) / 1e6,
	};
}

function timed<Result>(into: number[], compute: () => Result): Result {
	const [result, seconds] = cpuSeconds(compute);
	into.push(seconds * 1000);
	return result;
}
