/** Warnings about what a person has granted until a date: tokens, standing approvals, budgets and requests. */
import { endOf } from "#src/audit/approvalBook.ts";
import { DAY_MS } from "#src/compliance/evidence/evidence.ts";
import type { Account } from "#src/privacy/budget/account.ts";
import type { TokenView } from "../../api/call.ts";
import { isEndingSoon, isTokenEnding, NOTICE_DAYS } from "../../api/endingSoon.ts";
import type { PendingRequest } from "../../api/federation/membership.ts";
import type { ApprovalView } from "../../api/jobs/approvals.ts";
import type { Expiry } from "../../api/operations/expiries.ts";
import type { OpenProposal } from "../../jobs/knownJobs.ts";
import { LOW_SHARE } from "./limits.ts";

const SHORT_ID = 12;
/** The bounds of a suggested term. After a shorter one, the warning would be back at once. */
const NEXT_TERM_DAYS = { least: 90, most: 365 };

/**
 * The warning about an expired token stays until it is revoked, or a later one has its name.
 * @param tokens oldest first
 */
export function endingTokens(tokens: readonly TokenView[], nowMs: number): Expiry[] {
	const latest = new Map(tokens.map((token) => [token.name, token]));
	return tokens.flatMap((token): Expiry | [] => {
		const { id, name, expiresAt, revokedAt } = token;
		if (expiresAt === null || revokedAt !== null) return [];
		const hasExpired = Date.parse(expiresAt) <= nowMs;
		if (hasExpired ? latest.get(name) !== token : !isTokenEnding(token, nowMs)) return [];

		const rotation = `run \`althing token rotate ${name}\`, and give its holder the new token`;
		return {
			rule: "token.expiring",
			name: `token ${name}`,
			detail: `${hasExpired ? "expired" : "expires"} at ${expiresAt}`,
			remedy: hasExpired ? `${rotation}. If nobody needs it, run \`althing token revoke ${id}\`` : rotation,
			endsAt: expiresAt,
		};
	});
}

/**
 * Warns of approvals that end or run low, unless a later one continues the project. A project is meant to end, so the
 * warning outlasts the last day only by the length of its notice.
 * @param approvals newest first
 */
export function endingApprovals(approvals: readonly ApprovalView[], nowMs: number): Expiry[] {
	const granted = approvals.filter(({ state }) => state === "active" || state === "expired");
	return granted.flatMap((approval, rank): Expiry | [] => {
		const { id, purpose, dataset, until, limits, used } = approval;
		const later = granted.slice(0, rank).filter((one) => one.purpose === purpose && one.dataset === dataset);
		const name = `approval ${id}`;
		const life = { startMs: Date.parse(approval.grantedAt), endMs: endOf(until) };
		const renewal = (day: string) =>
			`if the project goes on, run \`althing approval renew ${id} --until ${day}\``;

		const hasExpired = life.endMs <= nowMs;
		const isDue = hasExpired
			? nowMs - life.endMs < NOTICE_DAYS.term * DAY_MS
			: isEndingSoon(life, NOTICE_DAYS.term, nowMs);
		if (isDue && !later.some((one) => one.until > until))
			return {
				rule: "approval.expiring",
				name,
				detail: hasExpired
					? `the last day of "${purpose}" was ${until}. Its jobs wait for a person`
					: `the last day of "${purpose}" is ${until}. Its jobs then wait for a person`,
				remedy: renewal(dayAfterAnother(life, nowMs)),
				endsAt: new Date(life.endMs).toISOString(),
			};

		const parts = { epsilon: "epsilon", delta: "delta", exactAnalyses: "exact analyses" } as const;
		const low = (Object.keys(parts) as (keyof typeof parts)[]).find(
			(part) => limits[part] > 0 && used[part] >= LOW_SHARE * limits[part],
		);
		if (low === undefined || hasExpired || later.some(({ state }) => state === "active")) return [];
		const detail = `"${purpose}" has used ${used[low]} of ${limits[low]} (${parts[low]}). Jobs beyond that wait for a person`;
		return { rule: "approval.low", name, detail, remedy: renewal(until) };
	});
}

/**
 * A job's account is meant to end. The warning about an expired account stays while it limits a registered dataset.
 * @param ofDatasets the IDs of the registered datasets' accounts
 */
export function endingBudgets(
	accounts: readonly Pick<Account, "id" | "kind" | "parent" | "openedAt" | "expiresAt">[],
	ofDatasets: readonly string[],
	nowMs: number,
): Expiry[] {
	const parents = new Map(accounts.map(({ id, parent }) => [id, parent]));
	const inUse = new Set(ofDatasets);
	for (const id of inUse) inUse.add(parents.get(id) ?? id);

	return accounts.flatMap(({ id, kind, parent = "", openedAt, expiresAt }): Expiry | [] => {
		if (expiresAt === undefined || kind === "job") return [];
		const life = { startMs: Date.parse(openedAt), endMs: Date.parse(expiresAt) };
		const hasExpired = life.endMs <= nowMs;
		const limitsDataset = inUse.has(id) || ofDatasets.includes(parent);
		if (hasExpired ? !limitsDataset : !isEndingSoon(life, NOTICE_DAYS.term, nowMs)) return [];

		const extension = `run \`althing budget expire ${id} --at ${dayAfterAnother(life, nowMs)}\``;
		return {
			rule: "budget.expiring",
			name: `expiry of budget ${id}`,
			detail: hasExpired
				? `it expired at ${expiresAt}, and refuses all charges`
				: `it refuses all charges from ${expiresAt}`,
			remedy: hasExpired
				? `to open it again, ${extension}. If its datasets are no longer used, remove them`
				: `to keep it open, ${extension}`,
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

/** Returns the day, in UTC, on which a second term of the same length would end. One that is overdue starts now. */
function dayAfterAnother({ startMs, endMs }: { startMs: number; endMs: number }, nowMs: number): string {
	const termMs = Math.min(
		NEXT_TERM_DAYS.most * DAY_MS,
		Math.max(NEXT_TERM_DAYS.least * DAY_MS, endMs - startMs),
	);
	return new Date(Math.max(endMs, nowMs) - 1 + termMs).toISOString().slice(0, 10);
}
