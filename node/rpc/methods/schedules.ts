/** The `schedule.*` methods. */
import { z } from "zod";
import { addedSchedule, scheduleName, scheduleRequest, scheduleView } from "../../api/jobs/schedules.ts";
import { STARTING_CALL_MS } from "../../api/jobs/slowStarts.ts";
import { defineMethod } from "../registry.ts";

const one = z.strictObject({ name: scheduleName });

export const scheduleMethods = [
	defineMethod({
		name: "schedule.add",
		summary: "Submit a job once in every period, within a yearly privacy budget",
		roles: ["data_scientist"],
		params: scheduleRequest,
		result: addedSchedule,
		errors: ["schedule.exists", "schedule.too_many", "schedule.no_privacy", "budget.exceeded", "job.invalid"],
		timeoutMs: STARTING_CALL_MS,
		service: "schedules",
	}),
	defineMethod({
		name: "schedule.list",
		summary: "List schedules",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: z.object({ schedules: z.array(scheduleView) }),
		service: "schedules",
		resultKey: "schedules",
	}),
	defineMethod({
		name: "schedule.show",
		summary: "Show a schedule's jobs and its yearly budget",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: one,
		result: scheduleView,
		errors: ["schedule.not_found"],
		service: "schedules",
	}),
	defineMethod({
		name: "schedule.remove",
		summary: "Remove a schedule; the jobs that it has submitted continue",
		roles: ["data_scientist", "privacy_officer"],
		params: one,
		result: scheduleView,
		errors: ["schedule.not_found"],
		service: "schedules",
	}),
] as const;
