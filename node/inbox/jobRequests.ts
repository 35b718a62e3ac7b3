/**
 * Describes a proposed job of any technique to the person who decides whether this organization participates.
 */

import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Statement } from "../../src/audit/declarations/statement.ts";
import { distinctName } from "../../src/audit/memberNames.ts";
import { EXACT_TEXT, exactStated, type StatedDisclosure } from "../../src/audit/statedDisclosure.ts";
import { describeParticipants, stateDisclosure } from "../../src/catalog/disclosureText.ts";
import { shownSchema } from "../../src/catalog/ownSchema.ts";
import type { ResolvedSpecification } from "../../src/catalog/specification.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { derivationFacts } from "../../src/data/derivation/derivationText.ts";
import { keyColumnsOf } from "../../src/data/features/keyColumns.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { expiryMsOf } from "../../src/jobs/keys/waitingKeys.ts";
import type { OwnRecords } from "../../src/jobs/ownRecords.ts";
import { capitalized, inWords } from "../../src/jobs/results/presentation.ts";
import { unitOf } from "../../src/privacy/budget/units.ts";
import { unitText } from "../../src/privacy/budget/unitText.ts";
import { isMeasuring } from "../../src/techniques/queries/followedBy.ts";
import { readProposal } from "../../src/techniques/queries/proposal.ts";
import { argumentsText } from "../../src/techniques/training/job/scriptArguments.ts";
import type { JobDetail } from "../api/jobs/jobs.ts";
import type { InboxDetail, InboxItem } from "../api/operations/inbox.ts";
import type { RegisteredDataset } from "../data/registered.ts";
import { columnsRead } from "../jobs/admission/readColumns.ts";
import { columnMeanings } from "./columnMeanings.ts";
import { factsOf, namesText, settingsText } from "./facts.ts";
import { type BriefSetting, jobBrief, singleSpaced } from "./jobBrief.ts";

const MAX_BRIEF_COLUMNS = 12;

export interface WaitingJob {
	readonly jobId: string;
	readonly self: PeerId;
	readonly spec: ResolvedSpecification;
	readonly proposal: { readonly submitter: PeerId; readonly createdAt: string };
	/**
	 * Whether the job has halted, after a lost sum without noise or at the key quota, and needs approval to
	 * continue.
	 */
	readonly awaitsAgreement: boolean;
}

type OwnColumns = Pick<OwnRecords, "description" | "columns"> & Pick<RegisteredDataset, "columnDescriptions">;

export interface JobCircumstances extends Pick<BriefSetting, "origin" | "limit" | "hasGeneratedDescription"> {
	readonly detail: Pick<
		JobDetail,
		| "participants"
		| "assumedCorrupt"
		| "here"
		| "notices"
		| "reason"
		| "spec"
		| "parameters"
		| "submittedBy"
		| "decidedBy"
	>;
	readonly self: PeerId;
	readonly nameOf: (peer: PeerId) => string;
	/** Absent if the job's dataset is not registered. */
	readonly own: OwnColumns | undefined;
	readonly statement: Statement;
	/** The current date, such as 2026-01-31. */
	readonly today: string;
}

export function jobItem(
	job: WaitingJob,
	nameOf: (peer: PeerId) => string,
	limit?: BriefSetting["limit"],
): InboxItem {
	const { jobId, spec, proposal, awaitsAgreement } = job;
	const summary = summarizePrivacy(spec, stateDisclosure(spec, { nameOf }), limit);
	const expiryMs = awaitsAgreement ? undefined : expiryMsOf(spec.expires, proposal.createdAt);
	return {
		id: jobId,
		kind: awaitsAgreement ? "continuation" : "job",
		title: spec.name,
		askedBy: nameOf(proposal.submitter),
		askedAt: proposal.createdAt,
		...(expiryMs !== undefined && { expiresAt: new Date(expiryMs).toISOString() }),
		summary: `${nameTask(spec)}, ${summary}`,
	};
}

function nameTask(spec: ResolvedSpecification): string {
	const proposal = readProposal(spec);
	if (proposal === undefined) return `${inWords(spec.technique)} on ${spec.data.set}`;
	return proposal.trainedOn === undefined
		? "training on a file that you name"
		: "validation on a file that you name";
}

/** The statement's own summary has only the job's part of a training's limit. */
function summarizePrivacy(
	spec: ResolvedSpecification,
	disclosure: StatedDisclosure,
	limit: BriefSetting["limit"],
): string {
	if (limit === undefined || exactStated(disclosure).length > 0) return disclosure.summary;
	return `epsilon ${limit.epsilon}${traitsOf(spec).promise?.person ? " per person" : ""}`;
}

export function jobRequest(job: WaitingJob, around: JobCircumstances): InboxDetail {
	const { detail, statement, self, nameOf, own } = around;
	const { submitter } = job.proposal;
	const corruption = detail.assumedCorrupt ?? 0;
	const disclosure = stateDisclosure(job.spec, { self, submitter, corruption, nameOf });
	return {
		...jobItem(job, nameOf, around.limit),
		...detail.here,
		brief: jobBrief(job.spec, {
			submitter: distinctName(detail.participants, submitter),
			corruption,
			bringsRecords: traitsOf(job.spec).bringsRecords?.(self) ?? true,
			columns: columnsText(job, around, MAX_BRIEF_COLUMNS),
			ownColumns: own ? columnsRead(job.spec, own, schemaHere(job, around)) : [],
			budget: detail.here?.budget,
			origin: around.origin,
			hasGeneratedDescription: around.hasGeneratedDescription,
			limit: around.limit,
			disclosure,
		}),
		...explainedColumns(job, around),
		disclosure,
		facts: [
			...jobFacts(job, disclosure, around),
			...factsOf({ "Submitted by": detail.submittedBy, "Approved here by": detail.decidedBy }),
		],
		stated: factsOf({
			Purpose: statement.purpose,
			"Legal basis": statement.legalBasis && inWords(statement.legalBasis),
			"HIPAA permission": statement.hipaaPermission && inWords(statement.hipaaPermission),
			"Special categories": statement.specialCategories?.join(", "),
			"Kept until": statement.retainUntil,
		}),
		warnings: warningsOf(job, disclosure, around),
		decisions: detail.participants.map((member) => ({ ...member, self: member.peer === self })),
		spec: detail.spec,
	};
}

function explainedColumns(
	job: WaitingJob,
	around: JobCircumstances,
): Pick<InboxDetail, "columns" | "derivedColumns"> {
	const { spec } = job;
	const { own, self } = around;
	if (own === undefined || traitsOf(spec).bringsRecords?.(self) === false) return {};
	// The node cannot tell which columns a trainer reads.
	if ("heldBy" in own.description.features) return {};

	const schema = schemaHere(job, around);
	const derivedColumns = (schema?.derivation?.columns ?? []).map(({ name, expression }) => ({
		name: singleSpaced(name),
		expression: singleSpaced(expression),
	}));
	// A file that is named for a job is registered with the submitter's schema, which the brief quotes.
	if (readProposal(spec)) return spec.technique === "study" ? { derivedColumns } : {};
	return { columns: columnMeanings(columnsRead(spec, own, schema), own), derivedColumns };
}

/** The keys of jobs in which only some participants contribute records or receive the result. */
interface Parties {
	readonly data: { readonly from?: readonly PeerId[]; readonly publishedBy?: PeerId };
	readonly results?: { readonly to?: readonly PeerId[] };
}

function jobFacts(
	job: WaitingJob,
	disclosure: StatedDisclosure,
	around: JobCircumstances,
): InboxDetail["facts"] {
	const { spec } = job;
	const { detail, self, nameOf } = around;
	const { promise, rounds, finishesEarly, recorded, bringsRecords, comparesKeys, alignment, code } =
		traitsOf(spec);
	const { data, results: { to, ...result } = {} } = spec as Parties;
	const isLent = bringsRecords?.(self) ?? true;
	const schema = schemaHere(job, around);
	// In PSI, only the parties whose keys are compared receive the result.
	const recipients = to ?? (comparesKeys && alignment === undefined ? data.from : undefined);
	const participants = describeParticipants(spec.recipient, nameOf);
	return factsOf({
		Purpose: spec.description || "not stated",
		Dataset: isLent ? spec.data.set : "none: this organization only computes",
		Columns: isLent ? columnsText(job, around) : undefined,
		...Object.fromEntries(derivationFacts(schema).map(({ label, value }) => [capitalized(label), value])),
		Technique: `${inWords(spec.technique)}, ${finishesEarly ? "at most " : ""}${rounds} ${rounds === 1 ? "round" : "rounds"}`,
		Computes: settingsText({
			...recorded.model,
			privacy: undefined,
			arguments: undefined,
			parameters: detail.parameters,
		}),
		Arguments: code?.arguments && argumentsText(code.arguments),
		Privacy: privacyText(spec, disclosure, around.limit),
		"Rows per person": promise?.person && `at most ${promise.person.rowsPerPerson}`,
		"Records from": data.from?.map(nameOf).join(", "),
		Result: settingsText(result),
		"Result goes to":
			recipients
				?.filter((peer) => peer !== data.publishedBy)
				.map(nameOf)
				.join(", ") ??
			(data.publishedBy === undefined ? participants : "the organization that queries the list"),
	});
}

/** A measurement, and a training with a verified limit, state the epsilon of both. */
function privacyText(
	spec: ResolvedSpecification,
	disclosure: StatedDisclosure,
	limit: BriefSetting["limit"],
): string {
	const { promise } = traitsOf(spec);
	if (promise === undefined) return EXACT_TEXT;

	const total = isMeasuring(spec) ? spec.followedBy : limit;
	const { epsilon, delta } = total ?? promise;
	const partly = exactStated(disclosure).length > 0 ? `partly ${EXACT_TEXT}; for the rest ` : "";
	const extent = total ? "for the measurement and one training together" : "over all rounds";
	return `${partly}epsilon ${epsilon}, delta ${delta.toExponential()} ${unitText(unitOf(promise))} ${extent} (${inWords(promise.mechanism)})`;
}

/** The schema with which this organization reads its dataset in the job. */
function schemaHere(
	{ spec, proposal }: WaitingJob,
	{ own, self }: JobCircumstances,
): DatasetSchema | undefined {
	const submitted = proposal.submitter === self;
	return own ? shownSchema(spec, { ...own, peer: self, submitted }) : spec.data.description;
}

/** Returns undefined if the dataset is not registered. @param limit as in {@link namesText} */
function columnsText(job: WaitingJob, around: JobCircumstances, limit?: number): string | undefined {
	const { spec } = job;
	const { own } = around;
	if (own === undefined) return undefined;
	const schema = schemaHere(job, around) ?? own.description;
	if (own.columns?.length === 0 && traitsOf(spec).columns === undefined)
		return "all columns that this organization's trainer reads";
	const { key } = own.description;
	const { label } = schema;
	const marked = columnsRead(spec, own, schema).map((column) => {
		if (keyColumnsOf({ key }).includes(column)) return `${column} (key)`;
		return label.kind !== "none" && column === label.column ? `${column} (label)` : column;
	});
	return namesText(marked, limit) || "none";
}

function warningsOf(
	job: WaitingJob,
	disclosure: StatedDisclosure,
	{ detail, statement, today }: JobCircumstances,
): string[] {
	const { promise, showsContributions, start } = traitsOf(job.spec);
	const { retainUntil = today } = statement;
	return [
		// Why the job has halted, or that it started without this organization.
		detail.reason,
		promise === undefined &&
			"No noise is added: the result may reveal individual records, and it is not limited by any privacy budget.",
		promise !== undefined &&
			exactStated(disclosure).length > 0 &&
			`Some results of this job are exact. Epsilon ${promise.epsilon} does not cover them, and they are not limited by any privacy budget.`,
		detail.here?.budget?.unit === "mixed" &&
			"The dataset's budget mixes units of privacy, so its total is not a guarantee per person.",
		showsContributions &&
			"Other participants see this organization's contribution individually, not only in a sum.",
		start?.noised === false &&
			"The job starts from a model that its submitter chose. Such a model can single out records.",
		retainUntil < today && `The dataset was to be retained only until ${retainUntil}.`,
		...(detail.notices ?? []),
	].filter((warning) => typeof warning === "string");
}
