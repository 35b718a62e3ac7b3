/** Entries about standing approvals. The jobs that ran under one name it in their `job.accepted` entries. */

import { z } from "zod";
import { count, label } from "./facts.ts";

/** An amount of a standing approval: its limits, or what one job takes. */
const share = z.object({ epsilon: z.number(), delta: z.number(), exactAnalyses: count });

/** The approval under which a job was accepted, who granted it, and the job's share. */
export const standingUse = z.object({ id: label, grantedBy: label, share });

export type Share = z.infer<typeof share>;
export type StandingUse = z.infer<typeof standingUse>;

export const approvalEntries = {
	"approval.granted": z
		.object({
			id: label,
			purpose: label,
			federationId: label,
			/** The members whose jobs it covers. Only `peer` is compared. */
			members: z.array(z.object({ peer: label, organization: label })),
			/** When the dataset was registered, which tells it from a later one of the same name. */
			datasetAddedAt: label,
			columns: z.union([z.literal("all"), z.array(z.string())]),
			techniques: z.array(label),
			limits: share,
			/** The last day on which the approval is valid, in UTC. */
			until: z.iso.date(),
			role: label,
		})
		.describe("A person approved in advance the jobs of one project on a dataset."),
	"approval.revoked": z.object({ id: label }).describe("A person revoked a standing approval."),
	"approval.raised": z
		.object({ id: label, share })
		.describe(
			"A job's share of a standing approval rose to this, because the study that it is a part of returned its share. Earlier versions also raised it before a charge beyond the job's epsilon.",
		),
	"approval.settled": z
		.object({ id: label, share, returned: z.boolean() })
		.describe(
			"A job under a standing approval ended with this share. It returned its share if it never started here.",
		),
};
