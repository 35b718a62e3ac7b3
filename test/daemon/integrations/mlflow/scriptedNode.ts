/** The integration on a node whose jobs a test writes itself: for what would take a federation, or hundreds of rounds. */
import { randomBytes } from "node:crypto";
import { expect, onTestFinished } from "vitest";
import type { JobDetail, RoundView } from "#node/api/jobs/jobs.ts";
import type { ModelDetail } from "#node/api/jobs/models.ts";
import { mlflowConfig } from "#node/config/mlflow.ts";
import type { IntegrationParts } from "#node/integrations/integration.ts";
import { MlflowTracking } from "#node/integrations/mlflow/tracking.ts";
import { Connector } from "#node/outbound/connector.ts";
import { EventHub } from "#node/rpc/events.ts";
import { catalog } from "#src/data/catalog.ts";

export const PATIENCE = { timeout: 60_000, interval: 100 };
export const SPEC = {
	data: { set: "digits" },
	model: { kind: "softmax_regression" },
	training: { rounds: 3 },
};

export function rounds(count: number): RoundView[] {
	const usage = {
		attempt: 0,
		cohort: [],
		survivors: ["a", "b", "c"],
		bytesSent: 1,
		bytesReceived: 1,
		seconds: 1,
	};
	// Other times at each call, as after the node has rebuilt its history.
	const finishedAt = new Date().toISOString();
	return Array.from({ length: count }, (_, round) => ({
		...usage,
		round,
		finishedAt,
		epsilonSpent: round / 100,
		accuracy: 0.5,
		evaluationLoss: 1,
	}));
}

export class ScriptedNode {
	readonly jobs = new Map<string, JobDetail>();
	readonly events = new EventHub({ clock: { nowMs: Date.now } });
	signature: ModelDetail["signature"];
	append = async (): Promise<void> => {};
	readonly #directory: string;
	readonly #config: object;
	#tracking: MlflowTracking | undefined;
	#stop = async () => {};

	constructor(directory: string, config: object) {
		this.#directory = directory;
		this.#config = config;
		onTestFinished(() => this.#stop());
	}

	/** Or starts again, having lost all that it knew of MLflow. */
	async start(config: object = {}): Promise<MlflowTracking> {
		await this.#stop();
		const stopping = new AbortController();
		const stored = new Map();
		const rpc = {
			call: async (name: string, { job }: { job: string }) => this.#answer(name, job),
			events: (signal: AbortSignal) => this.events.follow(signal),
			modelFiles: async ({ format }: { format: string }) => [
				{ name: `model.${format}`, bytes: Buffer.from("weights") },
			],
		};
		const parts = {
			directory: this.#directory,
			connector: new Connector(),
			signal: stopping.signal,
			log: { warn() {} },
			rpcAs: () => rpc,
			store: {
				audit: this,
				collection: () => ({ get: stored.get.bind(stored), put: stored.set.bind(stored) }),
			},
		};
		this.#tracking = new MlflowTracking(
			mlflowConfig.parse({ ...this.#config, ...config }),
			parts as unknown as IntegrationParts,
		);
		const running = this.#tracking.run();
		this.#stop = () => {
			stopping.abort();
			return running;
		};
		return this.#tracking;
	}

	/** A completed private job, unless said otherwise. @returns its id, which is the hash of its model too */
	add(name: string, given: Partial<JobDetail> = {}): string {
		const id = randomBytes(32).toString("hex");
		const promise = { mechanism: "site_gaussian", epsilon: 3, delta: 1e-6 };
		const usual = {
			technique: "federated_learning",
			tracked: true,
			state: "completed",
			decision: "accepted",
			spec: SPEC,
		} as const;
		this.change(id, {
			...usual,
			id,
			name,
			model: id,
			promise,
			history: rounds(3),
			createdAt: new Date().toISOString(),
			...given,
		});
		return id;
	}

	change(job: string, changes: Partial<JobDetail>): void {
		this.jobs.set(job, { ...this.jobs.get(job)!, ...changes });
		this.events.publish({ type: "job.state", job, data: {} });
	}

	/** Its status, once it has been tried. */
	async tried(job: string) {
		const status = async () => (await this.#tracking!.status()).jobs.find((one) => one.job === job)!;
		await expect.poll(status, { ...PATIENCE, interval: 5 }).not.toMatchObject({ state: "pending" });
		return status();
	}

	#answer(method: string, job: string): unknown {
		const jobs = [...this.jobs.values()].reverse();
		const common = {
			card: "# Card",
			cost: { status: "known", counted: { epsilon: 3, delta: 1e-6 }, parts: [], notProtected: [] },
			records: catalog.get("digits-8x8")!.description,
			signature: this.signature,
		};
		const models = jobs.map(({ id, spec }) => ({
			...common,
			id,
			job: id,
			hash: id,
			architecture: spec.model,
		}));
		return {
			"node.status": { peer: "scripted", organization: "Scripted", version: "0" },
			"job.list": { jobs },
			"job.show": this.jobs.get(job),
			"model.list": { models },
			"model.show": models.find(({ id }) => id === job),
		}[method];
	}
}
