/**
 * Decides whether this organization accepts a proposed job. Checks the charter's privacy floor, the
 * organization's policy, its data and its budget, in that order.
 */

import { AlthingError } from "../../../crypto/error.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { ExactDisclosureRule } from "../../../protocols/federation/charter/rules.ts";
import type { Charter } from "../../../protocols/federation/index.ts";
import { ownChoice, shownSchema, unfitFor } from "../../../src/catalog/ownSchema.ts";
import type { ResolvedSpecification } from "../../../src/catalog/specification.ts";
import { disclosureOf, queryEpsilonOf, techniqueOf, traitsOf } from "../../../src/catalog/techniques.ts";
import { inputCount } from "../../../src/data/features/featureEncoder.ts";
import { isKeyedByPerson } from "../../../src/data/features/keyColumns.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { exactItems } from "../../../src/jobs/disclosure.ts";
import type { JobPlan } from "../../../src/jobs/jobPlan.ts";
import { listedRecords } from "../../../src/jobs/keyedPersons.ts";
import {
	type UnitRule,
	unitMismatch,
	unitRefusalByPolicy,
	unmetUnitRule,
} from "../../../src/jobs/keys/unitRules.ts";
import type { OwnRecords } from "../../../src/jobs/ownRecords.ts";
import type { Participation } from "../../../src/jobs/participation.ts";
import type { Passes } from "../../../src/jobs/passes.ts";
import type { BudgetLedger } from "../../../src/privacy/budget/ledger.ts";
import { costsOf, refusalByBudget } from "./budgetOutlook.ts";
import { cohortSecurityOf } from "./cohortSecurity.ts";
import { declaredSize, sizedFor } from "./declaredSize.ts";
import { charterMinimumOf, participationOf, requireSafeChoice } from "./selection.ts";

/** The organization's limits on jobs, from node.yaml. */
export interface JobPolicy extends UnitRule {
	readonly maximumEpsilon: number;
	readonly maximumDelta: number;
	readonly techniques: readonly string[];
	/** The datasets that jobs may use. */
	readonly dataSets: "all" | readonly string[];
	readonly maximumParameters: number;
	readonly maximumMemoryMiB: number;
	/** The maximum number of jobs with exact results per dataset within 365 days. */
	readonly exactResultsPerYear: number;
	/**
	 * The number of keys that may be tested exactly against one dataset within 365 days without manual
	 * approval.
	 */
	readonly keysQueriedPerYear?: number | undefined;
	/** Defaults to `allow`. */
	readonly exactDisclosures?: ExactDisclosureRule;
	readonly maximumQueryEpsilon?: number | undefined;
	readonly autoApproveJobs: boolean;
}

export type Acceptance =
	| { readonly decision: "accept" | "ask" }
	| { readonly decision: "refuse"; readonly reason: string; readonly code: string };

/**
 * Checks a specification against the charter's privacy floor. Every member would refuse a violation, so the
 * submitter learns of it immediately.
 * @returns the participation to plan for, assuming that every member takes part
 * @throws AlthingError `job.below_privacy_floor`, `job.cohort_too_small`, `job.invalid`,
 *   `aggregation.no_parameters`
 */
export function requireCharter(spec: ResolvedSpecification, charter: Charter): Participation {
	const { privacyFloor } = charter.rules;
	const refuse = (why: string, key?: string): never => {
		throw new AlthingError(
			"job.below_privacy_floor",
			`the federation's charter does not allow this job: ${why}`,
			{ key },
		);
	};
	const { promise } = traitsOf(spec);
	if (promise === undefined) {
		if (privacyFloor.requireDifferentialPrivacy) refuse("it requires differential privacy");
	} else {
		if (promise.epsilon > privacyFloor.maximumEpsilon) {
			refuse(
				`epsilon ${promise.epsilon} exceeds the maximum of ${privacyFloor.maximumEpsilon}`,
				"privacy.epsilon",
			);
		}
		if (promise.delta > privacyFloor.maximumDelta) {
			refuse(`delta ${promise.delta} exceeds the maximum of ${privacyFloor.maximumDelta}`, "privacy.delta");
		}
	}
	const unmet = unmetUnitRule(promise, privacyFloor, "privacyFloor");
	if (unmet !== undefined) refuse(`it requires ${unmet}`, "privacy.unit");
	const { set, description } = spec.data;
	const mismatch = description && unitMismatch(promise, set, description);
	if (mismatch !== undefined) throw new AlthingError("job.invalid", mismatch, { key: "privacy.unit" });
	const mechanism = promise?.mechanism ?? "none";
	if (!(privacyFloor.techniques as readonly string[]).includes(mechanism)) {
		refuse(`technique ${mechanism} is not among ${privacyFloor.techniques.join(", ")}`, "privacy.mechanism");
	}
	const exact = privacyFloor.exactDisclosures === "refuse" ? exactDisclosureOf(spec) : undefined;
	if (exact !== undefined)
		refuse(`it reveals ${exact} without differential privacy (privacyFloor.exactDisclosures)`, "technique");
	const minimum = spec.aggregation.minimumSurvivors;
	const charterMinimum = charterMinimumOf(spec, charter, charter.members.length);
	if (minimum !== undefined && minimum > charter.members.length)
		refuse(`it requires ${minimum} survivors of ${charter.members.length} members`);
	// A sum of fewer inputs reveals more about each, so the charter's threshold is a minimum.
	if (minimum !== undefined && minimum < charterMinimum)
		refuse(`it would reveal sums over ${minimum} participants, but the charter requires ${charterMinimum}`);
	requireMembers(spec, charter);
	requireSafeChoice(spec, charter);
	traitsOf(spec).requireSafe?.(charter.members.length);
	const who = participationOf(spec, charter, charter.members.length);
	// A large cohort may have no secure masking graph. Refuse it here, not in the first round.
	cohortSecurityOf(spec, who);
	return who;
}

/** A cohort under a wrong peer id would leave the intended organization's rows unfiltered. */
function requireMembers(spec: ResolvedSpecification, { members }: Charter): void {
	const named = Object.keys(traitsOf(spec).choices?.at ?? {});
	const stranger = named.find((one) => !members.some(({ peer }) => peer === one));
	if (stranger === undefined) return;
	throw new AlthingError(
		"job.invalid",
		`data.at names ${stranger}, which is not a member. Use a peer ID from \`althing peers\`.`,
		{ key: "data.at" },
	);
}

/** The first thing that a job reveals exactly, as a noun phrase; undefined if there is none. */
function exactDisclosureOf(spec: ResolvedSpecification): string | undefined {
	return exactItems(disclosureOf(spec))[0]?.what;
}

/**
 * Calibrates a job's noise for its participants, off the event loop.
 * @throws AlthingError as `planJob` does
 */
export type Planner = (spec: ResolvedSpecification, who: Participation) => Promise<JobPlan>;

/**
 * Rejects a job whose updates exceed the message limit. It would otherwise fail silently in every round.
 * @param messageBytes the largest message that this organization accepts
 * @throws AlthingError `job.message_too_large`, with both sizes
 */
export function requireMessageRoom(plan: Pick<JobPlan, "messageBytes">, messageBytes: number): void {
	if (plan.messageBytes <= messageBytes) return;
	const MiB = (bytes: number) => `${Math.ceil((10 * bytes) / 2 ** 20) / 10} MiB`;
	throw new AlthingError(
		"job.message_too_large",
		`this job sends messages of ${MiB(plan.messageBytes)}, but this organization accepts at most ${MiB(messageBytes)} (network.limits.maximumPayloadMiB). Raise that limit, or use a smaller model or compressed updates`,
		{ messageBytes: plan.messageBytes, allowedBytes: messageBytes },
	);
}

interface Judgement {
	readonly spec: ResolvedSpecification;
	readonly charter: Charter;
	readonly policy: JobPolicy;
	/** The largest message that this organization accepts. */
	readonly messageBytes: number;
	readonly ledger: BudgetLedger;
	readonly plan: Planner;
	/** Looks up a registered dataset by name. */
	readonly dataset: (name: string) =>
		| {
				readonly trainingRows: number;
				readonly heldOutRows: number;
				/** See `OwnRecords`. */
				readonly publicRows?: number | undefined;
				readonly description: DatasetSchema;
				readonly columns?: readonly string[];
				/** Present if the dataset is streamed from its source. */
				readonly stream?: {
					/** The memory that a job needs for streaming. */
					readonly bytes: number;
					/** Returns why the job cannot run on streamed records, if it cannot. */
					refusal(passes: Passes): AlthingError | undefined;
				};
		  }
		| undefined;
	readonly jobId: string;
	/** The number of other jobs with exact results on this dataset within 365 days. */
	readonly exactResults: () => number;
	readonly submitter: PeerId;
	readonly self: PeerId;
	/** ISO time, for budgets that expire. */
	readonly at: string;
}

type Refusal = Extract<Acceptance, { decision: "refuse" }>;

function refuse(code: string, reason: string): Refusal {
	return { decision: "refuse", code, reason };
}

function refusalBy(error: unknown, code: string): Refusal {
	return refuse(
		error instanceof AlthingError ? error.code : code,
		error instanceof Error ? error.message : String(error),
	);
}

/**
 * Returns this organization's answer to a job. Its own jobs need no further approval, unless a rule requires
 * approval of exact disclosures. Expensive checks come last, because any member can propose a job and most
 * refusals need no plan.
 */
export async function judgeJob(input: Judgement): Promise<Acceptance> {
	const { spec, charter, policy, ledger } = input;
	const bringsRecords = traitsOf(spec).bringsRecords?.(input.self) ?? true;
	let plan: JobPlan;
	try {
		const ownSize = declaredSize(spec, input.dataset(spec.data.set), input.self);
		const who = sizedFor(requireCharter(spec, charter), ownSize);
		const refusal =
			refusalByPolicy(spec, policy) ??
			(bringsRecords ? refusalByData(input) : undefined) ??
			refusalByExactResults(input);
		if (refusal !== undefined) return refusal;
		plan = await input.plan(spec, who);
		requireMessageRoom(plan, input.messageBytes);
		const tooLarge = refusalByMemory(input, plan, who);
		if (tooLarge !== undefined) return tooLarge;
	} catch (error) {
		return refusalBy(error, "job.invalid");
	}
	try {
		const refusal =
			bringsRecords &&
			refusalByBudget(ledger, {
				dataset: spec.data.set,
				costs: costsOf(plan, traitsOf(spec).promise),
				jobId: input.jobId,
				analyst: input.submitter,
				at: input.at,
			});
		if (refusal) return refuse(refusal.code, refusal.reason);
	} catch (error) {
		return refuse("budget.no_account", error instanceof Error ? error.message : String(error));
	}
	// Submitting a job is not an approval, so this rule also applies to the organization's own jobs.
	const rules = [charter.rules.privacyFloor.exactDisclosures, policy.exactDisclosures];
	if (rules.includes("require_approval") && exactDisclosureOf(spec) !== undefined) return { decision: "ask" };
	const { start } = traitsOf(spec);
	// Chosen starting parameters, unlike random ones, can make individual records stand out in the first sums.
	// Without noise, a policy cannot distinguish such a model from an honest one.
	const isCrafted = start !== undefined && !start.noised;
	// Within a cohort, comparing keys tests the attributes of named persons. A policy that allows PSI has not agreed to that.
	const testsPersons = ownChoice(spec, { peer: input.self, submitted: false }) !== undefined;
	const isForPerson = isCrafted || testsPersons;
	const isAccepted = (policy.autoApproveJobs && !isForPerson) || input.submitter === input.self;
	return { decision: isAccepted ? "accept" : "ask" };
}

/** @throws AlthingError `job.model_mismatch` */
function refusalByPolicy(spec: ResolvedSpecification, policy: JobPolicy): Refusal | undefined {
	const { promise } = traitsOf(spec);
	if (promise !== undefined) {
		if (promise.epsilon > policy.maximumEpsilon)
			return refuse("policy.epsilon", `our policy allows epsilon up to ${policy.maximumEpsilon}`);
		if (promise.delta > policy.maximumDelta)
			return refuse("policy.delta", `our policy allows delta up to ${policy.maximumDelta}`);
	}
	const byUnit = unitRefusalByPolicy(promise, policy, techniqueOf(spec).alone === true);
	if (byUnit !== undefined) return refuse(byUnit.code, byUnit.reason);
	if (!policy.techniques.includes(spec.technique)) {
		return refuse("policy.technique", `our policy does not allow ${spec.technique}`);
	}
	const { maximumQueryEpsilon = Number.POSITIVE_INFINITY } = policy;
	if ((queryEpsilonOf(spec) ?? 0) > maximumQueryEpsilon)
		return refuse(
			"policy.epsilon",
			`our policy allows epsilon up to ${maximumQueryEpsilon} for one query (policy.maximumQueryEpsilon)`,
		);
	const exact = policy.exactDisclosures === "refuse" ? exactDisclosureOf(spec) : undefined;
	if (exact !== undefined)
		return refuse(
			"policy.exact_disclosure",
			`the job reveals ${exact} without differential privacy, which our policy refuses (policy.exactDisclosures)`,
		);
	if (policy.dataSets !== "all" && !policy.dataSets.includes(spec.data.set))
		return refuse("policy.data", `our policy does not allow jobs on dataset ${spec.data.set}`);
	const parameters = traitsOf(spec).model?.parameters() ?? 0;
	if (parameters > policy.maximumParameters) {
		return refuse(
			"policy.model_size",
			`the model has ${parameters} parameters, but our policy allows ${policy.maximumParameters}`,
		);
	}
	return undefined;
}

/**
 * Whether a job computes exact results from this organization's records. Such jobs count toward a yearly
 * limit.
 */
export function answersExactly(spec: ResolvedSpecification, self: PeerId): boolean {
	const { isExact = false, bringsRecords } = traitsOf(spec);
	return isExact && (bringsRecords?.(self) ?? true);
}

/**
 * Enforces the yearly limit on exact results. Repeated exact queries are an oracle that no protocol can
 * prevent.
 */
export function refusalByExactResults({
	spec,
	policy,
	self,
	exactResults,
}: Pick<Judgement, "spec" | "policy" | "self" | "exactResults">): Refusal | undefined {
	const allowed = policy.exactResultsPerYear;
	if (!answersExactly(spec, self) || exactResults() < allowed) return undefined;
	return refuse(
		"policy.exact_results",
		`dataset ${spec.data.set} was used in ${exactResults()} jobs with exact results within a year, and our policy allows ${allowed} (policy.exactResultsPerYear). Differentially private results do not count`,
	);
}

/** Up to this number of rows, the memory estimate for a dataset with persons does not depend on them. */
const MIN_ESTIMATED_ROWS = 2 ** 14;

/**
 * Returns the rows to estimate memory for. A job loads all rows of each person, so counting persons would let a wide
 * job exhaust the node's memory. Other members see the estimate, so rows are rounded up to a power of two.
 */
function rowsToLoad({
	trainingRows,
	heldOutRows,
	publicRows,
}: Pick<OwnRecords, "trainingRows" | "heldOutRows" | "publicRows">): number {
	const units = trainingRows + heldOutRows;
	if (publicRows === undefined) return units;
	return 2 ** Math.ceil(Math.log2(Math.max(MIN_ESTIMATED_ROWS, units, publicRows)));
}

export function refusalByMemory(
	{
		spec,
		policy,
		dataset: registered,
		self,
		submitter,
	}: Pick<Judgement, "spec" | "policy" | "dataset"> & Partial<Pick<Judgement, "self" | "submitter">>,
	plan: JobPlan,
	{ participants }: Participation,
): Refusal | undefined {
	const dataset = registered(spec.data.set);
	const { stream, description: own } = dataset ?? {};
	const participant = { submitted: submitter === self, ...(self && { peer: self }) };
	const description = own && shownSchema(spec, { ...participant, description: own });
	const unfed = stream?.refusal(plan.passes);
	if (unfed !== undefined) return refusalBy(unfed, "data.cannot_stream");
	const rows = dataset === undefined || stream !== undefined ? 0 : rowsToLoad(dataset);
	const columns = description === undefined ? 0 : inputCount(description);
	const list = dataset && {
		listedRecords: listedRecords(dataset),
		listsPersons: isKeyedByPerson(dataset.description),
	};
	const bytes = plan.footprintBytes({ rows, columns, participants, ...list }) + (stream?.bytes ?? 0);
	const allowed = policy.maximumMemoryMiB * 2 ** 20;
	if (bytes <= allowed) return undefined;
	return refuse(
		"policy.memory",
		`the job needs ${Math.ceil(bytes / 2 ** 20)} MiB of memory on this node, but our policy allows ${policy.maximumMemoryMiB} (policy.maximumMemoryMiB)`,
	);
}

function refusalByData({
	spec,
	charter,
	dataset: registered,
	submitter,
	self,
}: Pick<Judgement, "spec" | "charter" | "dataset" | "submitter" | "self">): Refusal | undefined {
	const { data } = spec;
	const dataset = registered(data.set);
	if (dataset === undefined) return refuse("policy.no_data", `we have no dataset named ${data.set}`);
	const mismatch = unitMismatch(traitsOf(spec).promise, data.set, dataset.description);
	if (mismatch !== undefined) return refuse("policy.unit", mismatch);
	const unfit = unfitFor(spec, { ...dataset, submitted: submitter === self, peer: self });
	if (unfit !== undefined) return refuse(unfit.code, unfit.reason);
	const rows = dataset.trainingRows;
	const { minimumRecords } = charter.rules.dataRequirements;
	if (rows < minimumRecords)
		return refuse("policy.few_records", `the charter requires ${minimumRecords} records, and we have fewer`);
	return undefined;
}
