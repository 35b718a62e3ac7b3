/** The stored state of the joint trainings and validations for which this organization has named a file, by the name of their dataset. */
import { z } from "zod";
import { proposedRangesSchema } from "#src/jobs/keys/proposedRanges.ts";
import { followedBySchema } from "#src/techniques/queries/followedBy.ts";
import type { Caller } from "../../api/call.ts";
import { role } from "../../api/common.ts";
import { trainingChoices } from "../../api/jobs/jointTraining.ts";
import { trainingPlan } from "../../api/jobs/trainingPlan.ts";
import { type Collection, defineCollection } from "../../store/collection.ts";
import type { Store } from "../../store/index.ts";

/** What the approval of a measurement covers. */
const coverSchema = followedBySchema.extend({
	submitter: z.string(),
	/** A digest of the members' peer ids. */
	members: z.string(),
	datasetAddedAt: z.string(),
	/** The measurement's noise multiplier. */
	noiseMultiplier: z.number(),
	sitesPerPerson: z.int().optional(),
	/** The ids of the approved statement's items, and what they assume. */
	items: z.array(z.string()),
	assumptions: z.array(z.string()),
});

/** For a survival model, `label` is the time. Without `epsilon`, the training has no noise. */
export const choicesSchema = trainingChoices.partial({ epsilon: true }).extend({
	event: followedBySchema.shape.event,
	horizons: followedBySchema.shape.horizons,
	leaveSitesOut: z.literal(true).optional(),
});

const proposalSchema = z.strictObject({
	choices: choicesSchema,
	/** A digest of the flags that decide the columns. Version 0.4.0 stored one of the open schema instead. */
	columnFlags: z.string().optional(),
	openSchema: z.string().optional(),
	/** The proposer's measurement of its own file. */
	measurements: z
		.array(z.strictObject({ epsilon: z.number(), delta: z.number(), noiseMultiplier: z.number() }))
		.optional(),
	ranges: proposedRangesSchema.optional(),
	waitFor: z.union([z.string(), z.array(z.string())]).optional(),
	/** Set if the proposer chose `waitFor`, which otherwise is the default of that time. */
	isWaitForChosen: z.literal(true).optional(),
});

const sharedNameSchema = z.strictObject({
	column: z.string(),
	text: z.string(),
	holders: z.int(),
	/** The serial of the delivery that holds it. Absent for the registered file. */
	serial: z.int().optional(),
});

const runSchema = z.strictObject({
	dataset: z.string(),
	/** The name of both jobs. */
	name: z.string(),
	/** The id of the measuring job. Absent while this node is about to submit it. */
	measurement: z.string().optional(),
	measurementEpsilon: z.number(),
	/** The caller who named the file. */
	caller: z.strictObject({
		tokenId: z.string(),
		tokenName: z.string(),
		person: z.string().exactOptional(),
		role,
	}),
	/** Present at the proposer. */
	proposal: proposalSchema.optional(),
	/** Set for a training without noise. Its one job is both `measurement` and `training`. */
	isExact: z.boolean().optional(),
	/** Set once that job has completed. If it never does, the run and its dataset are removed. */
	hasCompleted: z.boolean().optional(),
	/** Set if `measurement` is a validation. The run and its dataset are removed when that job ends. */
	isValidation: z.literal(true).optional(),
	/** The operator wants to decide on the training separately. */
	review: z.boolean().optional(),
	/** Set once the dataset has its measured schema. */
	isMeasured: z.boolean().optional(),
	cover: coverSchema.optional(),
	/** The id of the one training that was proposed here, that has used this organization's approval, or that a person decided on. */
	training: z.string().optional(),
	plan: trainingPlan.optional(),
	/** Why the run has stopped here. It may name the file. */
	problem: z.string().optional(),
	/** The mismatches that the operator has left as they are. They quote no value. */
	fitWarnings: z.array(z.string()).optional(),
	/** These two quote only values that at least ten records hold. */
	warnings: z.array(z.string()).optional(),
	bucketLabels: z
		.array(z.strictObject({ column: z.string(), bucket: z.string(), text: z.string() }))
		.optional(),
	/** Without noise: the unlisted categories that at least the smallest cell holds here. Acceptances name them. */
	sharedNames: z.array(sharedNameSchema).optional(),
});

export type JointRun = z.infer<typeof runSchema>;
export type OwnProposal = z.infer<typeof proposalSchema>;
export type Cover = z.infer<typeof coverSchema>;

/** Whether this node still has a step to take. */
export function isUnderWay(run: JointRun): boolean {
	const { isMeasured, proposal, training, isExact, hasCompleted, isValidation } = run;
	if (isValidation) return true;
	if (isExact) return !hasCompleted;
	return !isMeasured || (proposal !== undefined && training === undefined);
}

/** The fields of a validation's run, which measures no schema. */
export const VALIDATION_RUN = { isValidation: true, isMeasured: true, measurementEpsilon: 0 } as const;

export function storedCaller({ tokenId, tokenName, person, role }: Caller): JointRun["caller"] {
	return { tokenId, tokenName, role, ...(person !== undefined && { person }) };
}

// A run is a permission, which may have been used since a backup.
const RUNS = defineCollection("joint-trainings", runSchema, {
	subject: "Approvals with a file",
	advice:
		"These approvals no longer cover the training that follows them, so approve that training separately. Where a model groups the categories of a column, its results now identify each group by a number instead of by your names for the categories.",
});

export class JointRuns {
	readonly #collection: Collection<JointRun>;
	readonly #runs = new Map<string, JointRun>();

	private constructor(collection: Collection<JointRun>) {
		this.#collection = collection;
	}

	static async open(store: Pick<Store, "collection">): Promise<JointRuns> {
		const opened = new JointRuns(store.collection(RUNS));
		for (const run of await opened.#collection.list()) opened.#runs.set(run.dataset, run);
		return opened;
	}

	get(dataset: string): JointRun | undefined {
		return this.#runs.get(dataset);
	}

	all(): JointRun[] {
		return [...this.#runs.values()];
	}

	/** Takes effect at once, and is durable when it resolves. */
	async put(run: JointRun): Promise<void> {
		// The store takes no undefined values.
		const defined: JointRun = JSON.parse(JSON.stringify(run));
		this.#runs.set(run.dataset, defined);
		await this.#collection.put(run.dataset, defined);
	}

	/** As {@link put}. Does nothing if the run is gone. */
	async update(dataset: string, changes: Partial<JointRun>): Promise<void> {
		const run = this.#runs.get(dataset);
		if (run !== undefined) await this.put({ ...run, ...changes });
	}

	async forget(dataset: string): Promise<void> {
		if (this.#runs.delete(dataset)) await this.#collection.delete(dataset);
	}
}
