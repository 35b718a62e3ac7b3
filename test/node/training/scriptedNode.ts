/** Runs the steps of a training on this thread, against a node whose answers a test can replace. */
import type { TrainingStep } from "#node/api/jobs/trainings.ts";
import { declareReading } from "#node/data/declarations.ts";
import type { RpcClient } from "#node/rpc/client.ts";
import type { FileReading } from "#node/training/fileReadings.ts";
import { startTraining } from "#node/training/pipeline.ts";
import type { FileRequest, NodeSteps, Publication } from "#node/training/run.ts";
import { nothingSpent, withCost } from "#node/training/spending.ts";
import { sharedSchema } from "#src/data/formats/statedFormats.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { described } from "#src/jobs/keys/describedRecords.ts";
import { openTrainingSchema, planView, withPlan } from "#src/techniques/training/job/openTraining.ts";
import { plannedJob } from "#src/techniques/training/job/plannedJob.ts";

export type Answers = Record<string, (params: Record<string, unknown>) => unknown>;

const FILTER = { epsilonLimit: 10, deltaLimit: 1e-5, weights: "broad" } as const;
export const OPENED = { publicTrainingRows: 2400, filter: FILTER, measurements: [], warnings: [] };

/** Keeps the datasets and the charges of the trainings that it runs. */
export class ScriptedNode {
	readonly steps: TrainingStep[] = [];
	readonly published: Publication[] = [];
	readonly charges: { noiseMultiplier: number }[] = [];
	readonly #datasets = new Map<string, Record<string, unknown>>();
	readonly #readings = new Map<string, FileReading>();
	readonly #answers: Answers;
	/** What the last answers said about the dataset. */
	#seen: { records?: unknown; publicTrainingRows?: number } = {};

	constructor(answers: Answers = {}) {
		this.#answers = {
			"data.list": () => ({ datasets: [...this.#datasets.values()] }),
			"data.show": ({ name }) => this.#datasets.get(name as string),
			"data.add": (params) => {
				const { name, path, sources, stream: streamed } = params;
				const { schema, ...reading } = declareReading(params as never);
				const addedAt = String(this.#datasets.size);
				const detail = { name, path, records: sharedSchema(schema), sources, streamed, addedAt, ...reading };
				this.#datasets.set(name as string, detail);
				return detail;
			},
			"train.open": () => OPENED,
			"train.charge": ({ measurement }) => ({ release: `schema-${this.charges.push(measurement as never)}` }),
			"budget.show": () => ({ budgets: [] }),
			"budget.tree": () => ({ accounts: [] }),
			"query.ask": () => ({ answer: { counts: [1500, 1500] } }),
			"train.start": (request) => this.start(request as FileRequest),
			...answers,
		};
	}

	readonly client = {
		call: async (method: string, params: Record<string, unknown>) => {
			const answer = (await this.#answers[method]?.(params)) ?? {};
			Object.assign(this.#seen, answer);
			return answer;
		},
	} as unknown as RpcClient;

	/** @param isYes answers the steps */
	async start(request: FileRequest, isYes: (step: TrainingStep) => boolean = () => true) {
		const spent = nothingSpent();
		const show = async (step: TrainingStep) => {
			this.steps.push(step);
			return isYes(step);
		};
		const caller = { client: this.client, node: this.#buildSteps(), show, spent };
		const outcome = await startTraining(request, caller).catch((error: unknown) => {
			throw withCost(error, spent, request.epsilon);
		});
		return { spent, ...outcome };
	}

	#buildSteps(): NodeSteps {
		return {
			requireAllowed: async () => ({ smallestCell: 10 }),
			readAhead: async () => {},
			planModel: async (request, choice) => plannedJob(request, choice),
			findReading: async (dataset) => this.#readings.get(dataset),
			saveReading: async (reading) => void this.#readings.set(reading.dataset, reading),
			publish: async (publication) => ({ dataset: String(this.published.push(publication)) }) as never,
			chooseLocalName: async (name) => name,
			recordTerms: async () => {},
			recordLimit: async () => {},
			planJob: async (job, wishes) => {
				if ((job.privacy as { epsilon?: number }).epsilon === undefined)
					return { problems: [], ...((await this.#answers["job.check"]?.(job)) as object) };
				const open = openTrainingSchema.parse(job);
				const registered: DatasetSchema = datasetSchemaShape.parse(this.#seen.records);
				const { data } = described(open, registered);
				const { epsilon, delta = 1e-6 } = open.privacy;
				const request = { dataset: data.set, schema: data.description, isFederated: false, epsilon, delta };
				const planned = plannedJob({
					...request,
					trainingRows: this.#seen.publicTrainingRows,
					ledger: FILTER,
					...wishes,
				});
				const spec = { ...withPlan(open, planned), data };
				return { problems: [], plan: planView(planned, spec, spec) as never };
			},
		};
	}
}
