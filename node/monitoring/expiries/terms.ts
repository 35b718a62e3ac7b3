/** Warnings about what a person has granted until a date: tokens, standing approvals, budgets and requests. */
import { endOf } from "../../../src/audit/approvalBook.ts";
import { DAY_MS } from "../../../src/compliance/evidence/evidence.ts";
import type { Account } from "../../../src/privacy/budget/account.ts";
import type { TokenView } from "../../api/call.ts";
import { isEndingSoon, isTokenEnding, NOTICE_DAYS } from "../../api/endingSoon.ts";
import type { PendingRequest } from "../../api/federation/membership.ts";
import type { ApprovalView } from "../../api/jobs/approvals.ts";
import type { Expiry } from "../../api/operations/expiries.ts";
import type { OpenProposal } from "../../jobs/knownJobs.ts";
import { LOW_SHARE } from "./limits.ts";

const SHORT_ID = 12;

export function endingTokens(tokens: readonly TokenView[], nowMs: number): Expiry[] {
	return tokens
		.filter((token) => isTokenEnding(token, nowMs))
		.map(({ name, expiresAt }) => ({
			rule: "token.expiring",
			name: `token ${name}`,
			detail: `expires at ${expiresAt}`,
			remedy: `run \`althing token rotate ${name}\`, and give its holder the new token`,
			endsAt: expiresAt!,
		}));
}

/**
 * Warns of approvals that end or run low, unless a later one continues the project.
 * @param approvals newest first
 */
export function endingApprovals(approvals: readonly ApprovalView[], nowMs: number): Expiry[] {
	const active = approvals.filter(({ state }) => state === "active");
	return active.flatMap((approval, rank): Expiry | [] => {
		const { id, purpose, dataset, until, limits, used } = approval;
		const later = active.slice(0, rank).filter((one) => one.purpose === purpose && one.dataset === dataset);
		const name = `approval ${id}`;
		const life = { startMs: Date.parse(approval.grantedAt), endMs: endOf(until) };
		const renewal = (day: string) =>
			`if the project goes on, run \`althing approval renew ${id} --until ${day}\``;

		if (isEndingSoon(life, NOTICE_DAYS.term, nowMs) && !later.some((one) => one.until > until))
			return {
				rule: "approval.expiring",
				name,
				detail: `the last day of "${purpose}" is ${until}. Its jobs then wait for a person`,
				remedy: renewal(dayAfterAnother(life)),
				endsAt: new Date(life.endMs).toISOString(),
			};

		const parts = { epsilon: "epsilon", delta: "delta", exactAnalyses: "exact analyses" } as const;
		const low = (Object.keys(parts) as (keyof typeof parts)[]).find(
			(part) => limits[part] > 0 && used[part] >= LOW_SHARE * limits[part],
		);
		if (low === undefined || later.length > 0) return [];
		const detail = `"${purpose}" has used ${used[low]} of ${limits[low]} (${parts[low]}). Jobs beyond that wait for a person`;
		return { rule: "approval.low", name, detail, remedy: renewal(until) };
	});
}

/** A job's account is meant to end. */
export function endingBudgets(
	accounts: readonly Pick<Account, "id" | "kind" | "openedAt" | "expiresAt">[],
	nowMs: number,
): Expiry[] {
	return accounts.flatMap(({ id, kind, openedAt, expiresAt }): Expiry | [] => {
		if (expiresAt === undefined || kind === "job") return [];
		const life = { startMs: Date.parse(openedAt), endMs: Date.parse(expiresAt) };
		if (!isEndingSoon(life, NOTICE_DAYS.term, nowMs)) return [];
		return {
			rule: "budget.expiring",
			name: `expiry of budget ${id}`,
			detail: `it refuses all charges from ${expiresAt}`,
			remedy: `to keep it open, run \`althing budget expire ${id} --at ${dayAfterAnother(life)}\``,
			endsAt: expiresAt,
		};
	});
}

/** @param undecided the IDs of the jobs that wait for this organization */
export function lapsingProposals(
	proposals: readonly OpenProposal[],
	undecided: ReadonlySet<string>,
	nowMs: number,
): Expiry[] {
	return proposals.flatMap(({ jobId, name, createdAt, expiryMs: endMs }): Expiry | [] => {
		if (endMs === undefined) return [];
		if (!isEndingSoon({ startMs: Date.parse(createdAt), endMs }, NOTICE_DAYS.request, nowMs)) return [];

		const [id, endsAt] = [jobId.slice(0, SHORT_ID), new Date(endMs).toISOString()];
		return {
			rule: "request.lapsing",
			name: `proposal ${id}`,
			detail: `job ${name} expires at ${endsAt} unless it starts`,
			remedy: undecided.has(jobId)
				? `decide on it with \`althing inbox ${id}\``
				: `remind the members that \`althing job show ${id}\` waits for`,
			endsAt,
		};
	});
}

/** @param self this node's peer ID */
export function lapsingRequests(pending: readonly PendingRequest[], self: string, nowMs: number): Expiry[] {
	return pending.flatMap((request): Expiry | [] => {
		const { requestId, kind, requestedAt, expiresAt, approvals, rejections, approvalsNeeded } = request;
		if (expiresAt === undefined || request.awaitedByKey) return [];
		const life = { startMs: Date.parse(requestedAt), endMs: Date.parse(expiresAt) };
		if (!isEndingSoon(life, NOTICE_DAYS.request, nowMs)) return [];

		const id = requestId.slice(0, SHORT_ID);
		return {
			rule: "request.lapsing",
			name: `request ${id}`,
			detail: `the request to ${kind} lapses at ${expiresAt}, and has ${approvals.length} of ${approvalsNeeded} approvals`,
			remedy:
				kind === "leave" || [...approvals, ...rejections].includes(self)
					? "remind the members that have not answered. See `althing federation pending`"
					: `decide on it with \`althing inbox ${id}\``,
			endsAt: expiresAt,
		};
	});
}

/** Returns the day, in UTC, on which a second term of the same length would end. It is at most a year later. */
function dayAfterAnother({ startMs, endMs }: { startMs: number; endMs: number }): string {
	const termMs = Math.min(365 * DAY_MS, Math.max(DAY_MS, endMs - startMs));
	return new Date(endMs - 1 + termMs).toISOString().slice(0, 10);
}
