/** Schedules, which submit a job once in each period, within a yearly privacy budget. */

import { z } from "zod";
import type { CallContext } from "../call.ts";
import { jsonObject, time } from "../common.ts";
import { jobDetail, jobSummary } from "./jobs.ts";
import { PERIODS } from "./schedulePeriods.ts";

export const scheduleName = z.string().regex(/^[A-Za-z0-9][\w.-]{0,63}$/);
const privacyCost = z.object({ epsilon: z.number(), delta: z.number() });

export const scheduleRequest = z.strictObject({
	name: scheduleName,
	spec: jsonObject.describe("The job, as for `job.submit`"),
	every: z.enum(PERIODS),
	yearlyEpsilon: z.number().positive().describe("The limit on the sum of the epsilons of a year's jobs"),
	yearlyDelta: z
		.number()
		.min(0)
		.lt(1)
		.optional()
		.describe(
			"The limit on the sum of the deltas of a year's jobs. By default, it is the total that they need",
		),
	start: z
		.union([z.iso.date(), z.iso.datetime({ offset: true })], "give a date, or a time with its zone")
		.optional()
		.describe("When the first period and year begin; a date means midnight UTC, and the default is now"),
});

export const scheduleView = z.object({
	name: z.string(),
	spec: jsonObject,
	every: z.enum(PERIODS),
	owner: z.string().describe("The name of the access token on whose behalf jobs are submitted"),
	nextAt: time.describe("When the next job is due"),
	yearlyLimit: privacyCost,
	committed: privacyCost.describe("The total privacy cost of this year's jobs, including those that failed"),
	yearEndsAt: time,
	problem: z
		.object({ code: z.string(), message: z.string() })
		.optional()
		.describe("Why the next job cannot be submitted"),
	missed: z.int().nonnegative().describe("The number of periods that ended without a job"),
	runs: z.array(
		privacyCost.extend({
			submittedAt: time,
			job: z.string().optional().describe("The job's ID. Absent if the node stopped during the submission"),
			state: jobSummary.shape.state.optional(),
		}),
	),
});

export const addedSchedule = scheduleView.extend({
	disclosure: jobDetail.shape.disclosure,
	notices: jobDetail.shape.notices,
});

export type ScheduleRequest = z.infer<typeof scheduleRequest>;
export type ScheduleView = z.infer<typeof scheduleView>;
export type AddedSchedule = z.infer<typeof addedSchedule>;

export interface ScheduleService {
	add(request: ScheduleRequest, context: CallContext): Promise<AddedSchedule>;
	list(): Promise<ScheduleView[]>;
	show(params: { name: string }): Promise<ScheduleView>;
	remove(params: { name: string }, context: CallContext): Promise<ScheduleView>;
}
