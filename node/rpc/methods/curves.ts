/** The method for a training job's curve. */
import { z } from "zod";
import { jobCurve } from "../../api/jobs/curves.ts";
import { defineMethod } from "../registry.ts";

export const curveMethods = [
	defineMethod({
		name: "job.curve",
		summary:
			"Show a job's figures on this organization's own records and its script's scalars, beside the federation's, from round `first` (zero-based); an auditor gets only the federation's",
		roles: ["privacy_officer", "auditor"],
		params: z.strictObject({ job: z.string().min(4).max(128), first: z.int().nonnegative().default(0) }),
		result: jobCurve,
		errors: ["job.not_found"],
		service: "curves",
		operation: "show",
	}),
] as const;
