/** The method for a training job's curve. */
import { z } from "zod";
import { jobCurve } from "../../api/jobs/curves.ts";
import { defineMethod } from "../registry.ts";

export const curveMethods = [
	defineMethod({
		name: "job.curve",
		summary:
			"Show a job's federated metrics, its metrics on this organization's records and the scalars that its script logged, from round `first` (zero-based); auditors get only the federated metrics",
		roles: ["privacy_officer", "auditor"],
		params: z.strictObject({ job: z.string().min(4).max(128), first: z.int().nonnegative().default(0) }),
		result: jobCurve,
		errors: ["job.not_found"],
		service: "curves",
		operation: "show",
	}),
] as const;
