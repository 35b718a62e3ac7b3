/** Workloads without a daemon: training steps, privacy accounting, MPC multiplication and PSI. */
import { calibrateNoiseMultiplier } from "#src/privacy/accounting/calibration.ts";
import { amount } from "../../results/results.ts";
import { CLIPPING_NORM, NOISE_MULTIPLIER } from "../dpsgdStep.ts";
import { psiFolder } from "../installation.ts";
import { gradientFlops } from "../limits.ts";
import { ALTHING } from "../runner.ts";
import { inTurns } from "../turns.ts";
import type { Comparison } from "./comparison.ts";

const BATCH = 256;
const NETWORKS = [
	{ name: "dense", multiplications: [784 * 256, 256 * 10], parameters: 203_530 },
	{
		name: "convolutional",
		multiplications: [28 * 28 * 25 * 16, 14 * 14 * 25 * 16 * 32, 7 * 7 * 32 * 10],
		parameters: 28_938,
	},
];
/** Otherwise glibc returns large tensors to the system, and PyTorch faults them in again at every step. */
const KEEP_FREED_MEMORY = { MALLOC_MMAP_MAX_: "0", MALLOC_TRIM_THRESHOLD_: String(2 ** 32) };

export const steps: Comparison = {
	needs: ["torch"],
	async measure({ runner, machine, isShort }) {
		const setting = {
			batch: BATCH,
			seconds: isShort ? 0.2 : 1.5,
			clippingNorm: CLIPPING_NORM,
			noiseMultiplier: NOISE_MULTIPLIER,
			folder: runner.folder,
		};
		const program = { ...runner.python("torch", "torch_steps", setting), environment: KEEP_FREED_MEMORY };
		const [ours, torch] = await inTurns(
			() => runner.measure("steps", ALTHING, runner.node("steps", setting)),
			() => runner.measure("steps", "PyTorch", program),
		);
		return ["plain", "private"].flatMap((kind) =>
			NETWORKS.map(({ name, multiplications, parameters }) => {
				const figure = `${kind} ${name}`;
				const row = {
					work: `${kind === "plain" ? "SGD" : "DP-SGD"} step, ${name}, batch ${BATCH}`,
					unit: "ms",
					figure,
					ours,
				};
				const limit = (1000 * BATCH * gradientFlops(multiplications)) / machine.flopsPerSecond;
				const noiseMs = (1000 * 4 * parameters) / machine.aesBytesPerSecond;
				return kind === "plain"
					? { ...row, peers: [torch], limit }
					: { ...row, peers: [{ ...torch, system: "Opacus" }], limit: limit + noiseMs };
			}),
		);
	},
};

export const accountant: Comparison = {
	needs: ["numeric"],
	async measure({ runner, machine }) {
		const row = async (count: number) => {
			const job = { epsilon: 3, delta: 1e-6, samplingRate: 0.02, steps: count, tolerance: 1e-3 };
			const noiseMultiplier = calibrateNoiseMultiplier({ ...job, samplingProbability: job.samplingRate });
			const setting = { ...job, noiseMultiplier };
			const [ours, peer] = await inTurns(
				() => runner.measure(`accountant ${count}`, ALTHING, runner.node("accountant", setting)),
				() =>
					runner.measure(
						`accountant ${count}`,
						"dp-accounting",
						runner.python("numeric", "accounting", setting),
					),
			);
			// Doubles for both directions, on a grid that resolves the tolerance.
			const limit = (1000 * 2 * 8) / job.tolerance / machine.copyBytesPerSecond;
			const work = `Privacy accounting per step, mean of ${amount(job.steps)}`;
			return { work, unit: "ms", figure: "ms", ours, peers: [peer], limit };
		};
		// Setup costs matter more in a short job.
		return [await row(100), await row(1000)];
	},
};

export const mpc: Comparison = {
	needs: ["numeric"],
	async measure({ runner, machine, isShort }) {
		const setting = { parties: 3, products: isShort ? 10_000 : 200_000 };
		const ours = await runner.measure("mpc", ALTHING, runner.node("mpc", setting));
		const program = runner.python("numeric", "mpyc_products", setting, `-M${setting.parties}`, "--no-log");
		const peers = [await runner.measure("mpc", "MPyC", program)];
		// Each multiplication needs three 16-byte elements: two from the keystream for a share of zero, and one
		// that is sent.
		const limit = 1e6 * 16 * (2 / machine.aesBytesPerSecond + 1 / machine.loopbackBytesPerSecond);
		const work = `Three-party MPC, CPU per party and multiplication, batch ${amount(setting.products)}`;
		return [{ work, unit: "µs", figure: "us", ours, peers, limit }];
	},
};

export const psi: Comparison = {
	needs: ["psi"],
	async measure({ runner, machine, isShort }) {
		const keys = isShort ? 200 : 4000;
		const ours = await runner.measure("psi", ALTHING, runner.node("psi", { keys }));
		const peer = await runner.measure(
			"psi",
			"psi.js",
			runner.node("psi", { keys, openmined: psiFolder(runner.cache) }),
		);
		// Each side blinds its own keys and those of the other.
		const limit = 4 * keys * machine.agreementSeconds;
		const work = `PSI, ${amount(keys)} keys per party, total CPU`;
		return [{ work, unit: "s", figure: "seconds", ours, peers: [peer], limit }];
	},
};
