/** Runs the job of `npm run bench -- mnist` on five daemons, behind the emulated links of bench/peers. */
import { globSync } from "node:fs";
import { mkdir, readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { createRpcClient } from "../../node/rpc/client.ts";
import buildPackage from "../../scripts/builtPackage.ts";
import { importSafetensors } from "../../src/learning/formats/safetensors.ts";
import { sliceDataset } from "../../testnet/dataSlices.ts";
import { qualityOf } from "../../testnet/pooledBaseline.ts";
import type { Bench, Cell } from "../bench.ts";
import { SITES } from "../peers/limits.ts";
import type { Links } from "../peers/links.ts";
import type { TrainingSetting } from "../peers/node/training.ts";
import { watchSteadyRounds } from "../peers/rows/steadyRounds.ts";
import { inSandbox, type Running, requireSandbox } from "../peers/sandbox.ts";
import { JOB_OPTIONS, type JobOptions, jobFiles } from "./mnistJob.ts";

type Options = JobOptions & { tolerance: string; rounds: readonly number[] };

const DATA = "mnist10k";
const LINKS: Links = { sites: SITES, roundTripMs: 80, megabitsPerSecond: 100 };
const PROGRAM = join(import.meta.dirname, "../peers/node/training.ts");
const LOGS = join(import.meta.dirname, "../../reports/mnist-distant");
const TIMEOUT_MS = 1_800_000;

export const mnistDistant: Bench<Options> = {
	name: "mnist-distant",
	summary: "duration and accuracy of the `mnist` job on five daemons, behind links of 80 ms and 100 Mbit/s",
	options: {
		...JOB_OPTIONS,
		epsilons: { ...JOB_OPTIONS.epsilons, description: "for the whole job, at most 8" },
		tolerance: { description: "of dropouts", default: "default", choices: ["default", "none"] },
		rounds: { description: "to try the set-up with fewer; 0 for the job file's", default: [0] },
	},
	libraries: ["libp2p", "onnxruntime-node"],
	notes: [
		"The daemons have default settings, and share this machine's cores. bench/peers/README.md describes the links.",
		"Round times leave out the first round. The total runs from the daemons' start to the completed job.",
		"Accuracy comes from one run, and is measured without noise on 2,000 records that no organization holds.",
	],
	async run({ tolerance, rounds: [shortened], ...options }) {
		await requireSandbox();
		await buildPackage();
		await mkdir(LOGS, { recursive: true });
		const files = await jobFiles(options);
		const rounds = shortened || files[0].training.rounds;
		if (!Number.isInteger(rounds) || rounds < 2)
			throw new AlthingError("bench.bad_option", "--rounds must be 0, or an integer of at least 2.");
		const rows: Record<string, Cell>[] = [];
		for (const file of files) {
			const { epsilon } = file.privacy;
			const aggregation = { ...file.aggregation, ...(tolerance === "none" && { minimumSurvivors: SITES }) };
			const spec = { ...file, aggregation, training: { ...file.training, rounds } };
			const setting: TrainingSetting = { data: DATA, spec, rounds, sites: SITES, isDistant: true };
			const measured = await inSandbox(
				{ command: [process.execPath, PROGRAM], setting, links: LINKS },
				{ logFile: join(LOGS, `epsilon-${epsilon}.log`), timeoutMs: TIMEOUT_MS },
				(running) => watch(running, rounds),
			);
			rows.push({ epsilon, rounds, ...measured });
		}
		return [{ title: "Five distant organizations", rows }];
	},
};

async function watch(running: Running, rounds: number): Promise<Record<string, Cell>> {
	const figures = await watchSteadyRounds(running, { warmUp: 1, timed: rounds - 1, stretched: 0 }, LINKS);
	return {
		"total s": (performance.now() - running.startedMs) / 1000,
		"mean round s": figures.seconds!,
		"median round s": figures.median!,
		"accuracy %": 100 * (await accuracyIn(running.home)),
	};
}

/** Evaluates the model of the only job, as one of the sandbox's nodes exports it. */
async function accuracyIn(home: string): Promise<number> {
	const socketPath = globSync(`${home}/**/rpc.sock`)[0]!;
	const token = (await readFile(join(dirname(socketPath), "admin.token"), "utf8")).trim();
	const client = createRpcClient({ endpoint: { socketPath }, token });
	const job = (await client.call("job.list", {})).jobs[0]!.id;
	const { files } = await client.call("model.export", { job, format: "safetensors", personal: false });
	const { model, parameters } = importSafetensors(await client.download(files[0]!.path));
	return (await qualityOf(model, parameters, (await sliceDataset(DATA, SITES)).test)).accuracy;
}
