/**
 * Measures per-example gradient clipping for PyTorch models with the Python package, Opacus and torch.func,
 * compared with plain steps.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { type Bench, type Cell, median, quantile } from "../bench.ts";
import { measureTransfer } from "./trainersTransfer.ts";

interface Options {
	readonly [name: string]: readonly number[] | string;
	readonly models: string;
	readonly python: string;
	readonly seconds: readonly number[];
	readonly parameters: readonly number[];
}

/** The output of `trainers.py`. */
interface Report {
	readonly torch?: string;
	readonly opacus?: string;
	readonly models?: Readonly<Record<string, Measured>>;
}

interface Measured {
	/** The number of trainable parameters. */
	readonly parameters: number;
	readonly batch: readonly number[];
	/** The milliseconds of each step, by method. Steps with the same index were run back to back. */
	readonly times: Readonly<
		Record<string, { readonly wall: readonly number[]; readonly cpu: readonly number[] }>
	>;
	/** The methods that do not support the model, with their error messages. */
	readonly refused: Readonly<Record<string, string>>;
}

const MODELS = ["convolutional", "transformer-64", "transformer-256", "bert-lora", "bert"];
const SCRIPT = join(import.meta.dirname, "trainers.py");
const REPORT_BYTES = 16 * 1024 * 1024;

export const trainers: Bench<Options> = {
	name: "trainers",
	summary: "overhead of per-example clipping in PyTorch trainers",
	options: {
		models: { description: "all, or one of them", default: "all", choices: ["all", ...MODELS] },
		python: {
			description: "the interpreter that has PyTorch, Opacus, transformers and peft",
			default: "python3",
		},
		seconds: { description: "measuring time of each model", default: [20] },
		parameters: { description: "sent to Python and back", default: [10_000_000] },
	},
	libraries: [],
	notes: [
		"convolutional: two 5x5 convolutions and two dense layers on 28x28 images. transformer-64 and -256: two layers of width 128 on 64 or 256 tokens. bert: BERT-base for sequence classification with random weights, on 64 tokens. bert-lora trains rank-8 adapters and the head.",
		"A step is the sum of a batch's clipped gradients, for plain that of its gradients: no noise, no update. althing is what a node gets from `althing_node.torch`, in double precision between batches.",
		"The methods alternate in one process on one thread. Ratios are of processor time to the plain step just before; the quartiles show their spread.",
		"Parameters go from this process to a PyTorch model and the sum of no records' gradients comes back, over the socket where trainers attach.",
	],
	async run({ models, python, seconds: [seconds = 20], parameters: [parameters = 10_000_000] }) {
		const report = await measure(python, models === "all" ? MODELS : [models], seconds);
		if (report.models === undefined)
			return [{ title: "one step", rows: [{ model: `${python} has no PyTorch` }] }];
		const versions = `PyTorch ${report.torch}, ${report.opacus === undefined ? "no Opacus" : `Opacus ${report.opacus}`}`;
		const steps = { title: `one step, ${versions}`, rows: Object.entries(report.models).flatMap(rowsOf) };
		const transfer = await measureTransferOf(python, parameters);
		return [steps, { title: "parameters to Python and a sum back", rows: [transfer] }];
	},
};

async function measureTransferOf(python: string, count: number): Promise<Record<string, Cell>> {
	const args = [SCRIPT, "attach", String(count)];
	const { parameters, wallMs, cpuMs } = await measureTransfer([python, ...args], environment());
	const [least, most] = [Math.min(...wallMs), Math.max(...wallMs)];
	return {
		parameters,
		rounds: wallMs.length,
		"min ms": least,
		"median ms": median(wallMs),
		"max ms": most,
		"CPU ms": cpuMs,
	};
}

function environment(): NodeJS.ProcessEnv {
	const PYTHONPATH = join(import.meta.dirname, "../../sdk/python/src");
	// Threads that wait for each other would be counted as work.
	return { ...process.env, PYTHONPATH, OMP_NUM_THREADS: "1", PYTHONWARNINGS: "ignore" };
}

async function measure(python: string, models: readonly string[], seconds: number): Promise<Report> {
	const args = [SCRIPT, "steps", models.join(), String(seconds)];
	const { stdout } = await promisify(execFile)(python, args, { env: environment(), maxBuffer: REPORT_BYTES });
	return JSON.parse(stdout);
}

function rowsOf([model, { parameters, batch, times, refused }]: readonly [string, Measured]): Record<
	string,
	Cell
>[] {
	const plain = times.plain?.cpu ?? [];
	const rows = Object.entries(times).map(([method, { cpu }]): Record<string, Cell> => {
		const ratios = cpu.map((ms, step) => ms / (plain[step] as number));
		return {
			model,
			parameters,
			batch: batch.join(" x "),
			method,
			steps: cpu.length,
			"CPU ms": median(cpu),
			"x plain": median(ratios),
			"lower quartile": quantile(ratios, 0.25),
			"upper quartile": quantile(ratios, 0.75),
		};
	});
	return [
		...rows,
		...Object.entries(refused).map(([method, why]) => ({ model, method, steps: 0, refused: why })),
	];
}
