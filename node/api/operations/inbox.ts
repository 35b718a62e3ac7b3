/** The inbox in the admin RPC. Facts are put in words once, so that the dashboard and the command line say the same. */

import { z } from "zod";
import type { CallContext } from "../call.ts";
import { jsonObject, time } from "../common.ts";
import { jobDetail, jobPlan } from "../jobs/jobs.ts";

export const inboxItem = z.object({
	/** Of the job, the change of the charter or the opening: what the methods that decide take. */
	id: z.string(),
	kind: z
		.enum(["job", "continuation", "charter", "opening"])
		.describe("approved by job.approve, job.continue, federation.approve and opening.approve, in this order"),
	title: z.string(),
	/** An organization. */
	askedBy: z.string(),
	/** Absent for an opening, whose request has no time. */
	askedAt: time.optional(),
	/** One line on what is asked for. */
	summary: z.string(),
});

const facts = z.array(z.object({ name: z.string(), text: z.string() }));

export const inboxDetail = inboxItem.extend({
	facts,
	/** What an officer has stated of the data set, to hold the job's purpose against. */
	stated: facts,
	warnings: z.array(z.string()),
	/** Of a job. */
	disclosure: jobDetail.shape.disclosure,
	...jobDetail.shape.here.unwrap().shape,
	/** Of every member; none for an opening, where only who asks hears the answers. */
	decisions: z.array(
		jobDetail.shape.participants.element
			.pick({ peer: true, organization: true, decision: true, reason: true })
			.extend({ self: z.boolean() }),
	),
	/** Of a job, as it was signed. */
	spec: jsonObject.optional(),
});

export const inboxForecast = jobPlan.pick({ forecast: true, noForecast: true });

export type InboxItem = z.infer<typeof inboxItem>;
export type InboxDetail = z.infer<typeof inboxDetail>;
export type InboxForecast = z.infer<typeof inboxForecast>;

export interface InboxService {
	/** Lists pending requests, oldest first. */
	list(context: CallContext): Promise<InboxItem[]>;
	/** Throws `inbox.not_found` unless `prefix` matches exactly one ID. The same holds for `forecast`. */
	show(prefix: string, context: CallContext): Promise<InboxDetail>;
	forecast(prefix: string, context: CallContext): Promise<InboxForecast>;
}
