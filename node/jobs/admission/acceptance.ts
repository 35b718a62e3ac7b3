/**
 * Decides whether this organization takes part in a proposed job. Every member that is asked decides for
 * itself, before it contributes anything or spends any budget.
 *
 * The checks cover the charter (including its *privacy floor*, the weakest protection that a job may have),
 * the organization's policy, its dataset, its resources and its privacy budget, in that order. A job names
 * the charter version that it was proposed under. The version in force is checked as well, so that a
 * submitter cannot evade a new rule by naming an old version.
 *
 * All members can read the reason for a refusal, so it must never quote a record. Acceptance does not replace
 * the ledger's own check, which is repeated for every charge.
 */

import { listMembersWithRecords, memberOf } from "#protocols/federation/index.ts";
import { ownChoice, unfitFor } from "#src/catalog/ownSchema.ts";
import { techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import { unitMismatch } from "#src/jobs/keys/unitRules.ts";
import { readProposal } from "#src/techniques/queries/proposal.ts";
import { formatMarkCommand } from "../../federation/rules/marking.ts";
import { requireAmendedRules } from "./amendedRules.ts";
import { plannedJob, refusalByBudget } from "./budgetOutlook.ts";
import { exactDisclosureOf, requireCharter } from "./charterFloor.ts";
import { declaredSize, sizedFor } from "./declaredSize.ts";
import { refusalByTraining, withTrainingCosts } from "./followUps.ts";
import { type Acceptance, type Judgement, type Refusal, refusalBy, refuse } from "./judgement.ts";
import { refusalByMinimum } from "./minimumRecords.ts";
import { chooseExactRule, refusalByExactResults, refusalByPolicy } from "./policyChecks.ts";
import { listAskedMembers, refuseMarkedMember } from "./recipient.ts";
import { refusalByMemory, requireDeltaRoom, requireMessageRoom } from "./resourceLimits.ts";
import { isPair, requireSumProtection } from "./sumProtection.ts";
import { oversizedTestSet } from "./testSetRoom.ts";
import { adviseRegistration } from "./validatedModel.ts";

/**
 * Returns this organization's answer to a job: `accept`, `refuse` with a reason, or `ask` if a privacy
 * officer must approve it. With `isRoutine`, a *standing approval*, which an officer gives in advance for a
 * project's jobs, may be enough.
 *
 * The expensive checks come last, because any member can propose a job and most refusals need no plan.
 * @throws any untyped error or failure of a worker. It does not become a refusal, because its text could
 *   quote a record.
 */
export async function judgeJob(input: Judgement): Promise<Acceptance> {
	const { spec, charter, policy, ledger } = input;
	const bringsRecords = traitsOf(spec).bringsRecords?.(input.self) ?? true;
	// This member has no dataset to check yet. Its approver names a file, and the job is then judged again.
	const awaitsFile =
		readProposal(spec) !== undefined &&
		input.submitter !== input.self &&
		input.dataset(spec.data.set) === undefined;
	let plan: JobPlan;
	try {
		requireAmendedRules(input, input.currentCharter ?? charter);
		// The charter can *mark* a member as having no records, and such a member must not contribute any.
		for (const version of [charter, input.currentCharter ?? charter]) {
			const marked = refuseMarkedMember(spec, version, input.self);
			if (marked !== undefined) throw marked;
		}
		const dataset = input.dataset(spec.data.set);
		const ownSize = declaredSize(spec, dataset, input.self);
		const who = sizedFor(requireCharter(spec, charter), ownSize);
		// As a federation grows, the collusion that its sums must withstand changes. Naming an earlier version of
		// the charter must not weaken them.
		for (const version of [charter, input.currentCharter ?? charter]) requireSumProtection(spec, version);
		const refusal =
			refusalByPolicy(spec, policy) ??
			refusalByTraining(input) ??
			(bringsRecords && !awaitsFile ? refusalByData(input) : undefined) ??
			refusalByExactResults(input) ??
			(bringsRecords && dataset !== undefined
				? refusalByMinimum(spec, dataset, findMinimumRecords(input))
				: undefined);
		if (refusal !== undefined) return refusal;
		plan = await input.plan(spec, who);
		requireMessageRoom(plan, input.messageBytes);
		requireDeltaRoom(spec, plan);
		if (awaitsFile) return { decision: "ask" };
		const oversized = dataset && oversizedTestSet(spec, plan, dataset);
		if (oversized !== undefined) return refuse(oversized.code, oversized.reason);
		const tooLarge = refusalByMemory(input, plan, who);
		if (tooLarge !== undefined) return tooLarge;
	} catch (error) {
		return refusalBy(error);
	}

	const planned = plannedJob(input, plan, input.dataset(spec.data.set));
	try {
		// A job that costs nothing is checked too, because a frozen or expired budget refuses every job.
		const job = (planned && withTrainingCosts(spec, planned, ledger, input.paidMultipliers)) ?? {
			jobId: input.jobId,
			dataset: spec.data.set,
			analyst: input.submitter,
			costs: [],
		};
		const refusal =
			bringsRecords && refusalByBudget(ledger, { ...job, at: input.at, accepted: input.accepted?.() });
		if (refusal) return refuse(refusal.code, refusal.reason);
	} catch (error) {
		const refusal = refusalBy(error);
		return refusal.code === "budget.not_found" ? refuse("budget.no_account", refusal.reason) : refusal;
	}
	if (!needsApproval(input)) return { decision: "accept", planned };
	return { decision: "ask", planned, ...(!isUnforeseeable(input) && { isRoutine: true }) };
}

/**
 * Whether a privacy officer must decide on a job that has passed every check. That includes the organization's
 * own jobs if a rule requires approval of exact disclosures, or if they are joint jobs that read identifying
 * columns. Checks outside this file can hold a job for approval too.
 */
function needsApproval(input: Judgement): boolean {
	const { spec, charter, currentCharter, policy, self, submitter } = input;
	const rules = [
		...[charter, currentCharter].map((version) => version?.rules.privacyFloor.exactDisclosures),
		chooseExactRule(policy, input.isFromAdmin),
	];
	if (rules.includes("require_approval") && exactDisclosureOf(spec) !== undefined) return true;
	if (traitsOf(spec).identifying?.length && !techniqueOf(spec).alone) return true;
	return submitter !== self && (!policy.autoApproveJobs || isUnforeseeable(input));
}

/**
 * Whether a job does something that nobody can approve in advance, so that neither `policy.autoApproveJobs`
 * nor a standing approval covers it.
 */
export function isUnforeseeable({
	spec,
	self,
	charter,
}: Pick<Judgement, "spec" | "self" | "charter">): boolean {
	const { start, validates, promise, identifying = [] } = traitsOf(spec);
	// A submitter that chooses the model's parameters can craft them so that individual records stand out in
	// the first sums. A policy cannot distinguish such a model from an honest one, so without noise a person
	// must decide.
	const isCrafted =
		(start !== undefined && !start.noised) || (validates !== undefined && promise === undefined);
	// Comparing the keys of selected rows reveals whether named persons meet the selection's condition. A
	// policy that allows PSI has not agreed to that.
	const testsPersons = ownChoice(spec, { peer: self, submitted: false }) !== undefined;
	// The members agreed to sums of two for a federation of two. A third member must not be able to bring such
	// sums back by claiming to have no records.
	const leavesTwo =
		isPair(spec, charter) && listAskedMembers(spec, charter).length < listMembersWithRecords(charter).length;
	return isCrafted || testsPersons || leavesTwo || identifying.length > 0 || readProposal(spec) !== undefined;
}

/**
 * Returns a refusal if the dataset is missing, has another unit of privacy than the job, or does not fit the
 * job.
 */
function refusalByData({
	spec,
	charter,
	dataset: registered,
	submitter,
	self,
	seemsWithoutRecords,
}: Judgement): Refusal | undefined {
	const { data } = spec;
	const dataset = registered(data.set);
	if (dataset === undefined) {
		const organization = memberOf(charter, self)?.organization;
		if (seemsWithoutRecords && organization !== undefined)
			return refuse(
				"policy.no_data",
				`we have no dataset named ${data.set}. If we are not meant to hold any records, run ${formatMarkCommand(organization)}, so that jobs no longer count us as a participant`,
			);
		const { validates } = traitsOf(spec);
		const advice = validates
			? `. ${adviseRegistration(data.set, validates, registered(validates.trainedOn) !== undefined)}`
			: "";
		return refuse("policy.no_data", `we have no dataset named ${data.set}${advice}`);
	}
	const mismatch = unitMismatch(traitsOf(spec).promise, data.set, dataset.description);
	if (mismatch !== undefined) return refuse("policy.unit", mismatch);
	const unfit = unfitFor(spec, { ...dataset, submitted: submitter === self, peer: self });
	return unfit && refuse(unfit.code, unfit.reason);
}

/** Naming an earlier version of the charter must not lower the minimum. */
export function findMinimumRecords({
	charter,
	currentCharter = charter,
}: Pick<Judgement, "charter" | "currentCharter">): number {
	return Math.max(...[charter, currentCharter].map(({ rules }) => rules.dataRequirements.minimumRecords));
}
