/** Access control checks: tokens, dashboard sessions and failed authentication. */

import type { FactsOf } from "../../audit/entry.ts";
import { DAY_MS, type Evidence } from "../evidence/evidence.ts";
import { counted, minuteText } from "../sentences.ts";
import {
	type Case,
	type Check,
	isStale,
	judged,
	latestState,
	NOT_REVIEWED,
	named,
	unknown,
} from "./check.ts";

const NO_TOKEN = "The node has no recent record of an access token other than the data directory's own.";
const DORMANT_DAYS = 90;
const LONGEST_LIFETIME_DAYS = 90;
const LONGEST_IDLE_MINUTES = 30;
const LONGEST_SESSION_HOURS = 12;
const MAX_FAILURES_PER_HOUR = 100;

type Token = FactsOf<"observed.tokens">["live"][number];

/**
 * Excludes the data directory's own token, the only one that never expires. Anyone who can read it controls
 * the node.
 */
function isIssued(token: Token): token is Token & { expiresAt: string } {
	return token.expiresAt !== null;
}

function eachToken(judge: (token: Token & { expiresAt: string }, log: Evidence) => Case): Check["cases"] {
	return ({ log }) => {
		const observed = log.latest("observed.tokens");
		if (observed === undefined || isStale(log, observed)) return [];
		return observed.facts.live
			.filter(isIssued)
			.map((token) => judge(token, log))
			.map((found) => ({ ...found, cited: [...found.cited, observed] }));
	};
}

export const accessChecks = {
	"access.roles": {
		evidence: "cfg.rbac",
		text: "At least one active issued token has a role narrower than admin.",
		none: NO_TOKEN,
		holds: () => "At least one issued access token has a role narrower than admin.",
		cases: ({ log }) =>
			log.latest("observed.tokens")?.facts.live.some(isIssued)
				? latestState(
						log,
						"observed.tokens",
						({ facts }) =>
							facts.live.every(({ role }) => role === "admin") &&
							"has only access tokens with the admin role",
					)
				: [],
	},
	"access.expiry": {
		evidence: "cfg.session",
		text: `Each active issued token expires at most ${LONGEST_LIFETIME_DAYS} days after it was created.`,
		none: NO_TOKEN,
		holds: (tokens) => `The lifetime of ${tokens} is at most ${LONGEST_LIFETIME_DAYS} days.`,
		cases: eachToken(({ name, createdAt, expiresAt }) => {
			const days = Math.ceil((Date.parse(expiresAt) - Date.parse(createdAt)) / DAY_MS);
			const problem = `is valid for ${days} days`;
			return judged(named("token", name), days > LONGEST_LIFETIME_DAYS && problem);
		}),
	},
	"access.sessions": {
		evidence: "cfg.session",
		text: `The latest dashboard session, if there was one, was limited to ${LONGEST_IDLE_MINUTES} idle minutes and ${LONGEST_SESSION_HOURS} hours, or less.`,
		none: "The period has no entries.",
		holds: () => "The latest dashboard session, if there was one, had time limits within these bounds.",
		cases: ({ log }) => {
			if (log.period === undefined) return [];
			if (log.latest("session.opened") === undefined)
				return [judged("the period, which has no session", false, log.period)];
			return latestState(
				log,
				"session.opened",
				({ facts: { idleMinutes, sessionHours } }) =>
					(idleMinutes > LONGEST_IDLE_MINUTES || sessionHours > LONGEST_SESSION_HOURS) &&
					`ends a dashboard session only after ${counted(idleMinutes, "idle minute")} or ${counted(sessionHours, "hour")}`,
			);
		},
	},
	"access.granted": {
		evidence: "log.admin",
		text: "The creation of each active issued token is logged, with its current role.",
		none: NO_TOKEN,
		holds: (tokens) => `The log records the creation and the current role of ${tokens}.`,
		cases: eachToken(({ id, name, role, createdAt }, log) => {
			const created = log.all("token.created").findLast(({ facts }) => facts.tokenId === id);
			const began = log.latest("log.began");
			if (
				created === undefined &&
				began !== undefined &&
				began.facts.earlierRecords > 0 &&
				createdAt < began.time
			)
				return unknown(named("token", name), "is older than the log", began);
			const problem = `has the role ${role.replaceAll("_", " ")}, which no log entry grants it`;
			return judged(named("token", name), created?.facts.role !== role && problem, created);
		}),
	},
	"access.dormant": {
		evidence: "meas.dormant",
		text: `Each active issued token was created or used within the last ${DORMANT_DAYS} days.`,
		none: NO_TOKEN,
		holds: (tokens) => `The creation or last use of ${tokens} was within ${DORMANT_DAYS} days.`,
		cases: eachToken(({ id, name, createdAt }, log) => {
			const call = log.lastCalls.get(id);
			const since = call?.time ?? createdAt;
			const problem = `has not been used since ${minuteText(since)}`;
			return judged(named("token", name), log.daysSince(since) > DORMANT_DAYS && problem, call);
		}),
	},
	"access.failures": {
		evidence: "log.auth",
		text: `Each hour with more than ${MAX_FAILURES_PER_HOUR} logged requests without a valid token was reviewed by a person.`,
		none: "The period has no entries.",
		holds: () => "The period has no unreviewed burst of requests without a valid token.",
		cases: ({ log }) => {
			if (log.period === undefined) return [];
			const bursts = [...log.failedCalls].filter(([, { calls }]) => calls > MAX_FAILURES_PER_HOUR);
			if (bursts.length === 0) return [judged("the period, which has no such hour", false, log.period)];
			return bursts.map(([hour, { calls, range }]) => {
				const review = log.all("compliance.reviewed").find(({ facts }) => facts.through >= range[1]);
				return judged(
					`the burst of ${calls} refused requests in the hour from ${minuteText(hour)}`,
					review === undefined && NOT_REVIEWED,
					range,
					review,
				);
			});
		},
	},
} satisfies Record<string, Check>;
