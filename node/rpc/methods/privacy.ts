/** The `privacy.*` methods: planning and empirical audits. They never charge a budget. */
import {
	allocation,
	auditRequest,
	auditView,
	cost,
	exhaustion,
	forecastRequest,
	forecastView,
	optimization,
	optimizeRequest,
	planRequest,
	roundsRequest,
} from "../../api/data/privacy.ts";
import { defineMethod } from "../registry.ts";

const planners = ["data_scientist", "privacy_officer", "auditor"] as const;
/** Hundreds of compositions can take several seconds on a busy machine. */
const PLANNING_TIMEOUT_MS = 120_000;

export const privacyMethods = [
	defineMethod({
		name: "privacy.plan",
		summary: "Allocate epsilon and delta across phases or rounds, and report the composed total",
		roles: planners,
		params: planRequest,
		result: allocation,
		errors: ["privacy.bad_plan", "privacy.unreachable_target"],
		timeoutMs: PLANNING_TIMEOUT_MS,
		service: "privacy",
	}),
	defineMethod({
		name: "privacy.cost",
		summary:
			"Estimate what training rounds would cost a dataset's budget, and how many still fit; nothing is charged",
		roles: planners,
		params: roundsRequest,
		result: cost,
		errors: ["data.not_found"],
		timeoutMs: PLANNING_TIMEOUT_MS,
		service: "privacy",
	}),
	defineMethod({
		name: "privacy.forecast",
		summary: "Forecast when a dataset's budget will run out at the recent rate of charges",
		roles: planners,
		params: forecastRequest,
		result: forecastView,
		errors: ["data.not_found"],
		timeoutMs: PLANNING_TIMEOUT_MS,
		service: "privacy",
	}),
	defineMethod({
		name: "privacy.exhaustion",
		summary: "Forecast when each dataset will reach its own limit or that of a parent account",
		roles: planners,
		params: forecastRequest.omit({ dataset: true }),
		result: exhaustion,
		timeoutMs: 120_000,
		service: "privacy",
	}),
	defineMethod({
		name: "privacy.optimize",
		summary:
			"Find the sampling rate, rounds and noise that preserve the most signal within a privacy target, and the margin to a utility limit",
		roles: planners,
		params: optimizeRequest,
		result: optimization,
		errors: ["privacy.bad_plan", "privacy.unreachable_target"],
		timeoutMs: PLANNING_TIMEOUT_MS,
		service: "privacy",
	}),
	defineMethod({
		name: "privacy.audit",
		summary:
			"Test a job's privacy claim by training with canaries on this node's records; no data leaves the node, and a violation is returned as a result, not as an error",
		// Restricted, because it computes on private records for minutes.
		roles: ["privacy_officer"],
		params: auditRequest,
		result: auditView,
		errors: ["data.not_found", "job.invalid", "audit.nothing_claimed", "audit.unsupported"],
		timeoutMs: 3_600_000,
		service: "privacy",
	}),
] as const;
