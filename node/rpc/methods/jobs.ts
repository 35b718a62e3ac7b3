/** The `job.*` methods. */

import { z } from "zod";
import type { DatasetSchema } from "#src/data/schema.ts";
import { bucketNamesOf } from "#src/jobs/results/bucketNames.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { keyReportSchema } from "#src/techniques/psi/report/schema.ts";
import { isMeasuring } from "#src/techniques/queries/followedBy.ts";
import { MAX_ANALYSES } from "#src/techniques/study/job/limits.ts";
import type { CallContext } from "../../api/call.ts";
import { jsonObject } from "../../api/common.ts";
import { jobList, jobListRequest, newestOf } from "../../api/jobs/jobList.ts";
import { jobFigure, jobReportFile, reportFormat } from "../../api/jobs/jobReports.ts";
import { jobCheck, jobStatus } from "../../api/jobs/jobStatus.ts";
import {
	type JobDetail,
	jobDetail,
	jobPlan,
	jobPlanRequest,
	jobSummary,
	roundView,
	submittedJob,
} from "../../api/jobs/jobs.ts";
import { ownNamesChoice } from "../../api/jobs/models.ts";
import { STARTING_CALL_MS } from "../../api/jobs/slowStarts.ts";
import { bundleFile } from "../../api/jobs/trainers.ts";
import type { Services } from "../../api/services.ts";
import { defineMethod } from "../registry.ts";
import { withDisclosedMetrics } from "../visibility/localMetrics.ts";
import { visibleResult } from "../visibility/visibility.ts";

/** A job's id or an unambiguous prefix of it. */
const job = z.string().min(4).max(128);
const one = z.strictObject({ job });
const oneWithReason = z.strictObject({ job, reason: z.string().min(1).max(500).optional() });

/** Returns a job as `job.show` returns it to the caller's role. */
async function visibleJob(job: string, context: CallContext & { readonly services: Services }) {
	const detail = await context.services.jobs.show({ job }, context);
	const last = detail.state === "completed" ? undefined : detail.history.at(-1);
	const lastRound = last && { ...last, isRunning: detail.state === "running" };
	const modelCost = await context.services.models.computeCost(detail.id, lastRound);
	const spec = detail.spec as unknown as Specification;
	const terms = isMeasuring(spec) ? spec.followedBy : await context.services.models.findLimit(detail.id);
	const limit = terms && { epsilon: terms.epsilon, delta: terms.delta };
	const costed = { ...detail, ...(modelCost && { modelCost }), ...(limit && { limit }) };
	const disclosed = await withDisclosedMetrics(job, costed, context);
	return visibleResult({ name: "job.show", result: jobDetail }, disclosed, context.caller.role) as JobDetail;
}

export const jobMethods = [
	defineMethod({
		name: "job.submit",
		summary: "Sign a job spec and propose it to the federation",
		roles: ["data_scientist"],
		params: z.strictObject({
			spec: jsonObject,
			code: z.array(bundleFile).optional().describe("The trainer's code files, to be sent with the job"),
		}),
		result: submittedJob,
		errors: [
			"job.invalid",
			"job.no_starting_model",
			"data.changed",
			"trainer.away",
			"trainer.not_found",
			"trainer.bad_bundle",
			"trainer.needs_approval",
			"trainer.no_isolation",
			"trainer.unmet_requirements",
			"policy.bundles",
			"federation.none",
			"federation.ambiguous_member",
		],
		timeoutMs: STARTING_CALL_MS,
		handler: async (context, { spec, code }) => {
			const { jobs, trainers } = context.services;
			return jobs.submit({ spec: code === undefined ? spec : await trainers.withCode(spec, code) }, context);
		},
	}),
	defineMethod({
		name: "job.check",
		summary:
			"Check a job file against the charter, policy and budget, and report its cost; nothing is proposed or spent",
		roles: ["data_scientist"],
		params: z.strictObject({
			file: z.string().max(65_536).describe("The contents of the file, in YAML or JSON"),
		}),
		result: jobCheck,
		timeoutMs: STARTING_CALL_MS,
		service: "jobs",
	}),
	defineMethod({
		name: "job.keys",
		summary:
			"Report how a job parses this organization's keys; available to admins, and to privacy officers for proposed jobs, and otherwise empty",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z
			.strictObject({
				job: job.optional(),
				spec: jsonObject.optional().describe("The spec of a job that has not been proposed"),
			})
			.refine(({ job, spec }) => (job === undefined) !== (spec === undefined), "give either job or spec"),
		result: z.object({ keys: keyReportSchema.optional() }),
		errors: ["job.not_found", "job.invalid", "federation.ambiguous_member"],
		timeoutMs: STARTING_CALL_MS,
		handler: async (context, { job, spec = {} }) => ({
			keys: await context.services.jobs.keys(job === undefined ? { spec } : { job }, context),
		}),
	}),
	defineMethod({
		name: "job.plan",
		summary:
			"Estimate a job's cost under each supported protocol, or forecast a training job's accuracy; nothing is proposed",
		roles: ["data_scientist"],
		params: jobPlanRequest,
		result: jobPlan,
		errors: [
			"job.invalid",
			"job.one_protocol",
			"policy.private_stand_in",
			"federation.none",
			"federation.ambiguous_member",
		],
		timeoutMs: STARTING_CALL_MS,
		handler: async (context, params) => ({
			...(await context.services.jobs.plan(params, context)),
			...(await context.services.forecasts.make(params, context)),
		}),
	}),
	defineMethod({
		name: "job.list",
		summary: "List jobs, newest first",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: jobListRequest,
		result: jobList,
		handler: async (context, { endedLimit }) =>
			newestOf(await context.services.jobs.list(context), endedLimit),
	}),
	defineMethod({
		name: "job.show",
		summary: "Show a job's spec, participants and rounds",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: one,
		result: jobDetail,
		errors: ["job.not_found"],
		handler: async (context, { job }) => {
			const detail = await visibleJob(job, context);
			const erased = (await context.services.registers.erasureWarnings()).get(detail.id);
			const { jointTrainings, federatedValidations } = context.services;
			const { fileWarnings: ofFile = [], bucketLabels } = await jointTrainings.findings(
				detail.dataset,
				context,
			);
			const fileWarnings = [...ofFile, ...(await federatedValidations.warnOfOverlap(detail.spec, context))];
			const data = detail.spec.data as { description?: DatasetSchema } | undefined;
			return {
				...detail,
				...(fileWarnings.length > 0 && { fileWarnings }),
				...(bucketLabels && { bucketNames: bucketNamesOf(bucketLabels, data?.description) }),
				...(erased !== undefined && { notices: [erased, ...(detail.notices ?? [])] }),
				forecast: await context.services.forecasts.checked(detail),
			};
		},
	}),
	defineMethod({
		name: "job.figures",
		summary:
			"Draw the figures of a job's result as SVG; plots of a model require a role that may export the model",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({ job, ownNames: ownNamesChoice }),
		result: z.object({ figures: z.array(jobFigure) }),
		errors: ["job.not_found"],
		timeoutMs: 120_000,
		handler: async (context, { job, ownNames }) => ({
			figures: await (await context.services.jobReports()).figures(
				await visibleJob(job, context),
				context,
				ownNames,
			),
		}),
	}),
	defineMethod({
		name: "job.report",
		summary: "Make a completed job's report, with its tables, figures and methods, as HTML, PDF, Word or CSV",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({ job, format: reportFormat.default("html") }),
		result: jobReportFile,
		errors: ["job.not_found", "job.not_finished"],
		timeoutMs: 300_000,
		handler: async (context, { job, format }) => {
			const asked = await visibleJob(job, context);
			// A held study's results so far are those of its part.
			const detail = asked.partialAnswer === undefined ? asked : await visibleJob(asked.held!.part!, context);
			return (await context.services.jobReports()).file(detail, format, context);
		},
	}),
	defineMethod({
		name: "job.status",
		summary: "Show who is in a job's current round, who it is waiting for, and why",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: one,
		result: jobStatus,
		errors: ["job.not_found"],
		service: "jobs",
	}),
	defineMethod({
		name: "job.rounds",
		summary: "List a job's finished rounds, starting at round `first` (zero-based)",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({ job, first: z.int().nonnegative().default(0) }),
		result: z.object({
			history: z.array(roundView),
			finalEvaluation: roundView.optional(),
			ownFigures: z
				.boolean()
				.describe("Whether loss and accuracy are exact values from this organization's own records"),
		}),
		errors: ["job.not_found"],
		handler: async (context, params) =>
			withDisclosedMetrics(params.job, await context.services.jobs.rounds(params), context),
	}),
	defineMethod({
		name: "job.approve",
		summary: "Accept a job on behalf of this organization",
		roles: ["privacy_officer"],
		params: one.extend({
			without: z
				.array(z.int().nonnegative())
				.min(1)
				.max(MAX_ANALYSES)
				.optional()
				.describe(
					"The zero-based indices of the analyses of an exact study to decline. The others are approved",
				),
		}),
		result: jobSummary,
		errors: [
			"job.invalid",
			"job.not_found",
			"job.decided",
			"job.ended",
			"job.refused_by_policy",
			"job.member_gone",
			"job.needs_file",
			"trainer.needs_approval",
			"trainer.away",
		],
		timeoutMs: STARTING_CALL_MS,
		service: "jobs",
	}),
	defineMethod({
		name: "job.reject",
		summary: "Reject a job on behalf of this organization",
		roles: ["privacy_officer"],
		params: oneWithReason,
		result: jobSummary,
		errors: ["job.not_found", "job.decided", "job.ended"],
		service: "jobs",
	}),
	defineMethod({
		name: "job.abort",
		summary: "Stop a job permanently",
		roles: ["data_scientist", "privacy_officer"],
		params: oneWithReason,
		result: jobSummary,
		errors: ["job.not_found", "job.ended"],
		service: "jobs",
	}),
	defineMethod({
		name: "job.resume",
		summary: "Resume a waiting or failed job from its last agreed round",
		roles: ["data_scientist"],
		params: one,
		result: jobSummary,
		errors: ["job.not_found", "job.ended"],
		service: "jobs",
	}),
	defineMethod({
		name: "job.continue",
		summary:
			"Allow a job to continue after it halted because a round without noise was lost, or because it reached the yearly key quota",
		roles: ["privacy_officer"],
		params: one,
		result: jobSummary,
		errors: ["job.not_found", "job.not_waiting"],
		service: "jobs",
	}),
] as const;
