/** Trains ResNet-18 through the encoding of a trainer's own loop, with the narrow ring and with the full one. */
import { packedSize } from "#crypto/masking/ringPacking.ts";
import { addInto, reduce } from "#protocols/aggregation/tasks/pieces.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { applyLoopRound, loopContribution, loopRing } from "#src/techniques/training/ownLoop/loopRound.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { planScaledRound } from "#src/techniques/training/release/narrow/scales.ts";
import type { Bench, Table } from "../../bench.ts";
import { type Resnet, startResnet } from "./resnetProcess.ts";

/** The training images of each site, which are its weight. */
const RECORDS = [3000, 2400, 1800, 1200, 600];
const WHO = { participants: RECORDS.length, corruption: 1, minimumSurvivors: 4 };
const EVALUATE_EVERY_ROUNDS = 3;

type Options = {
	readonly rounds: readonly number[];
	readonly steps: readonly number[];
	readonly python: string;
};
type Range = { readonly offset: number; readonly length: number };

export const narrowRing: Bench<Options> = {
	name: "narrow-ring",
	summary: "accuracy and rounding error of ResNet-18 with the narrow ring and with the full one",
	options: {
		rounds: { description: "rounds of each training", default: [10] },
		steps: { description: "local steps in a round, of 32 images each", default: [4] },
		python: { description: "a Python with PyTorch and NumPy", default: "python3" },
	},
	libraries: [],
	notes: [
		"Five sites of unequal size hold 9,000 of the bundled MNIST images, and 1,000 are the test set. Both trainings have the same start and the same batches. The vectors are added without masks, which do not change a sum.",
		"Errors are L2 norms over the tensors that the narrow ring rounds, relative to their mean update. They include the rounding of the model to float32. The column for bfloat16 rounds the exact mean update to that type.",
	],
	async run({ rounds: [rounds = 10], steps: [steps = 4], python }) {
		const resnet = await startResnet(python);
		try {
			return [
				{ title: "narrow ring", rows: await train(resnet, { rounds, steps, narrowRing: true }) },
				{ title: "full ring", rows: await train(resnet, { rounds, steps, narrowRing: false }) },
			];
		} finally {
			resnet.stop();
		}
	},
};

function planJob(layout: Resnet["layout"], rounds: number, narrowRing: boolean) {
	const hash = "00".repeat(32);
	const label = { kind: "class", column: "digit", classes: [..."0123456789"] };
	const spec = resolveJobSpec(
		checkJobSpec({
			name: "resnet",
			data: { set: "mnist", description: { name: "mnist", label, features: { heldBy: "trainer" } } },
			model: { kind: "trainer", name: "resnet", code: hash, base: hash, start: hash, layout, loop: "flare" },
			training: { algorithm: "fedavg", rounds },
			privacy: { mechanism: "none" },
			robustness: { mode: "none" },
			aggregation: { narrowRing },
		}),
	);
	return { spec, plan: planTraining(spec, WHO) };
}

async function train(
	resnet: Resnet,
	{
		rounds,
		steps,
		narrowRing,
	}: { readonly rounds: number; readonly steps: number; readonly narrowRing: boolean },
): Promise<Table["rows"]> {
	const job = planJob(resnet.layout, rounds, narrowRing);
	const total = RECORDS.reduce((sum, records) => sum + records);
	let state = initialState(job.spec, job.plan, "bench", new Uint8Array(32), resnet.start.slice());
	let wasDiscarded = false;
	const rows: Table["rows"][number][] = [];

	for (let round = 0; round < rounds; round++) {
		const { parameters } = state;
		const narrow = wasDiscarded ? undefined : planScaledRound(job, state, round);
		const { length, modulusBits } = narrow?.ring ?? loopRing(job.spec, parameters.length);
		const mean = new Float64Array(parameters.length);
		let [sum, first] = [undefined as Uint32Array | undefined, 0];
		for (const records of RECORDS) {
			const delta = await resnet.train(parameters, { first, records, steps, round });
			addScaled(mean, delta, records / total);
			const reply = { weight: records, metrics: new Map(), delta };
			const loop = { evaluate: async () => undefined, train: async () => reply };
			const vector = await loopContribution(job, round, parameters, loop, narrow);
			if (sum === undefined) sum = vector;
			else addInto(sum, vector, modulusBits);
			first += records;
		}

		reduce(sum!, modulusBits);
		const applied = applyLoopRound(job, state, { round, sum: sum!, isNarrow: narrow !== undefined });
		state = applied.state;
		wasDiscarded = applied.isDiscarded === true;

		const isEvaluated = (rounds - 1 - round) % EVALUATE_EVERY_ROUNDS === 0;
		const { accuracy = "", loss = "" } = isEvaluated ? await resnet.evaluate(state.parameters) : {};
		const errors =
			narrow && !wasDiscarded && measureErrors(mean, parameters, state.parameters, narrow.ring.segments);
		const megabytes = packedSize(length, modulusBits) / 1e6;
		const outcome = wasDiscarded ? "void" : "released";
		rows.push({
			round: round + 1,
			bits: modulusBits,
			megabytes,
			outcome,
			accuracy,
			loss,
			...(errors || NO_ERRORS),
		});
		console.error(JSON.stringify(rows.at(-1)));
	}
	return rows;
}

const NO_ERRORS = { errorPercent: "", worstTensorPercent: "", bfloat16Percent: "" };

function addScaled(total: Float64Array, values: Float32Array, factor: number): void {
	for (let i = 0; i < total.length; i++) total[i]! += factor * values[i]!;
}

function measureErrors(
	mean: Float64Array,
	before: Float32Array,
	after: Float32Array,
	tensors: readonly Range[],
) {
	const squares = tensors.map(({ offset, length }) => {
		let [update, ring, bfloat16] = [0, 0, 0];
		for (let i = offset; i < offset + length; i++) {
			update += mean[i]! ** 2;
			ring += (after[i]! - before[i]! - mean[i]!) ** 2;
			bfloat16 += (roundToBfloat16(mean[i]!) - mean[i]!) ** 2;
		}
		return { update, ring, bfloat16 };
	});
	const sumOf = (key: keyof (typeof squares)[number]) =>
		squares.reduce((sum, tensor) => sum + tensor[key], 0);
	return {
		errorPercent: 100 * Math.sqrt(sumOf("ring") / sumOf("update")),
		worstTensorPercent: 100 * Math.sqrt(Math.max(...squares.map(({ ring, update }) => ring / update))),
		bfloat16Percent: 100 * Math.sqrt(sumOf("bfloat16") / sumOf("update")),
	};
}

const single = new Float32Array(1);
const bits = new Int32Array(single.buffer);

/** To nearest, with ties to even. */
function roundToBfloat16(value: number): number {
	single[0] = value;
	bits[0] = (bits[0]! + 0x7fff + ((bits[0]! >> 16) & 1)) & ~0xffff;
	return single[0]!;
}
