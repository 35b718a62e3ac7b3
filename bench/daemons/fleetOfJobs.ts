/** Sets up local daemons that train small models on the digits dataset, for benchmarks with many jobs. */
import { writeFile } from "node:fs/promises";
import { stringify } from "yaml";
import { freePort } from "../../node/network/freePort.ts";
import type { JobSpec } from "../../src/techniques/training/job/jobSchema.ts";
import { checkJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import type { Daemon } from "../../testnet/daemon.ts";
import { foundFederation, linkedUp } from "../../testnet/founding.ts";
import type { Organization } from "../../testnet/organizations.ts";
import { createReporter } from "../../testnet/reporter.ts";

export const DATA = "digits-8x8";
const DELTA = 1e-6;
/** The maximum epsilon of an account. All jobs together must fit within it. */
const ACCOUNT_EPSILON = 24;

export interface FleetSetting {
	/** The number of rounds of each job. */
	readonly rounds: number;
	/** The number of jobs that train concurrently at a node. The others are queued. */
	readonly running: number;
	/**
	 * The number of jobs, counted from the first, that train a 64-512-512-10 perceptron instead of a softmax
	 * regression.
	 */
	readonly heavy?: number;
	/** Replaces the 512 of those jobs. */
	readonly width?: number;
}

/** Starts the daemons, gives each its data, and founds their federation. */
export async function startFleet(
	daemons: readonly Daemon[],
	setting: FleetSetting,
	signal: AbortSignal,
): Promise<void> {
	await Promise.all(
		daemons.map(async (daemon) => {
			await configure(daemon.organization, setting);
			await daemon.start(signal);
			const { dataFile: path } = daemon.organization;
			await daemon.client.call("data.add", { name: DATA, path, description: DATA });
		}),
	);
	const silent = createReporter(true, { write: () => true });
	const { privacy } = fleetJob(setting, 0);
	const promise = privacy.mechanism === "none" ? undefined : privacy;
	await foundFederation(daemons, { traits: { promise } }, silent, signal);
	await linkedUp(daemons, signal);
}

/** Nodes keep their ports, so that they find each other after a simultaneous restart. */
async function configure({ name, configFile }: Organization, { running }: FleetSetting): Promise<void> {
	const configuration = {
		organization: { name },
		network: { listen: [`/ip4/127.0.0.1/tcp/${await freePort()}`] },
		policy: {
			autoApproveJobs: true,
			exactDisclosures: "allow",
			autoApproveMembers: true,
			maximumDelta: DELTA,
		},
		budgets: { epsilon: ACCOUNT_EPSILON, delta: 1e-3 },
		jobs: { running },
		health: { port: 0 },
	};
	await writeFile(configFile, stringify(configuration), { mode: 0o600 });
}

/** Returns the job with this number. */
export function fleetJob({ rounds, heavy = 0, width = 512 }: FleetSetting, number: number): JobSpec {
	const model =
		number < heavy
			? { kind: "multilayer_perceptron", hidden: [width, width] }
			: { kind: "softmax_regression" };
	return checkJobSpec({
		name: `job-${number}`,
		technique: "federated_learning",
		data: { set: DATA },
		model,
		training: { rounds, serverLearningRate: 2, momentum: 0.5, expectedBatch: 700 },
		privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: DELTA, samplingRate: 0.5 },
		aggregation: { phaseTimeoutMs: 30_000 },
	});
}
