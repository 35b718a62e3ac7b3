/** The `disk.*` methods. They are for admins only, because a file's size can depend on records. */
import { z } from "zod";
import { diskUse, freedSpace, freeRequest } from "../../api/operations/disk.ts";
import { DISK_CALL_MS } from "../../api/operations/diskKinds.ts";
import { defineMethod } from "../registry.ts";

export const diskMethods = [
	defineMethod({
		name: "disk.show",
		summary: "Show what uses the data directory's disk, by kind and by job",
		roles: [],
		params: z.strictObject({ jobs: z.int().min(0).default(10).describe("How many jobs to list.") }),
		result: diskUse,
		timeoutMs: DISK_CALL_MS,
		service: "disk",
	}),
	defineMethod({
		name: "disk.free",
		summary: "Remove the models and round data of ended jobs; their charges and audit entries stay",
		roles: [],
		params: freeRequest,
		result: freedSpace,
		errors: ["job.not_found", "job.in_use"],
		timeoutMs: DISK_CALL_MS,
		service: "disk",
	}),
] as const;
