/**
 * The alert rules and their fixed texts, which are the only prose sent to a route.
 * node/integrations/alerts/causes defines when each rule fires.
 */
import type { Severity } from "./alerts.ts";

export const RULES = {
	"budget.low": {
		severity: "info",
		summary: "A privacy budget is between 80% and 95% spent.",
		remedy: "Run `althing budget tree` to see what remains.",
	},
	"budget.nearly_spent": {
		severity: "warning",
		summary: "A privacy budget is between 95% and 99% spent.",
		remedy: "Run `althing budget tree` to see what remains.",
	},
	"budget.spent": {
		severity: "critical",
		summary: "A privacy budget is spent.",
		remedy: "Jobs that need this budget are refused. Run `althing budget report` to see how it was spent.",
	},
	"budget.refused": {
		severity: "warning",
		summary: "A charge to a privacy budget was refused.",
		remedy: "Nothing was released. The audit log records who made the request.",
	},
	"budget.expiring": {
		severity: "warning",
		summary: "A privacy budget expires within 30 days, or has expired.",
		remedy: "To keep it open, run `althing budget expire ACCOUNT --at DATE`.",
	},
	"budget.renewal_paused": {
		severity: "warning",
		summary:
			"Budget renewal and schedules are paused, because the date is more than 7 days past the node's last activity.",
		remedy: "If the date is right, as after a long outage, run `althing budget clock --confirm`.",
	},
	"quota.low": {
		severity: "warning",
		summary: "A dataset has used 80% of its yearly exact results or queried keys.",
		remedy: "Run `althing doctor`, which names the setting that raises the limit.",
	},
	"deliveries.many": {
		severity: "info",
		summary: "A dataset has reached 80% of its maximum number of deliveries.",
		remedy: "Register further records as a new dataset, with `althing data add`.",
	},
	"approval.expiring": {
		severity: "warning",
		summary: "A standing approval ends within 30 days, or has just ended.",
		remedy: "If the project is continuing, run `althing approval renew ID --until DATE`.",
	},
	"approval.low": {
		severity: "info",
		summary: "A standing approval has used 80% of a limit.",
		remedy: "If the project is continuing, run `althing approval renew ID --until DATE`.",
	},
	"token.expiring": {
		severity: "warning",
		summary: "An access token expires within 14 days, or has expired.",
		remedy: "Run `althing token rotate NAME`, and give its holder the new token.",
	},
	"certificate.expiring": {
		severity: "warning",
		summary: "A TLS certificate expires within 21 days, has expired or is unusable.",
		remedy: "Run `althing doctor`, which names the files to replace.",
	},
	"request.lapsing": {
		severity: "warning",
		summary: "A proposal or request will soon lapse without a decision.",
		remedy: "Run `althing doctor`, which says who must decide, and how.",
	},
	"proposals.many": {
		severity: "warning",
		summary: "A member is close to the node's limit on jobs that have not started.",
		remedy: "Approve or reject the jobs in `althing inbox`, or have the submitter abort them.",
	},
	"schedule.blocked": {
		severity: "warning",
		summary: "A schedule has been unable to submit jobs for an hour.",
		remedy: "Run `althing schedule show NAME` to see why.",
	},
	"decision.waiting": {
		severity: "warning",
		summary: "A request is waiting for this organization's decision.",
		remedy: "Open the dashboard, or run `althing inbox`.",
	},
	"job.stuck": {
		severity: "warning",
		summary: "A job has not finished a round in 30 minutes.",
		remedy: "Run `althing job show` to see what it is waiting for.",
	},
	"job.failed": {
		severity: "warning",
		summary: "A job has failed.",
		remedy: "Run `althing job show` to see why.",
	},
	"member.away": {
		severity: "info",
		summary: "A member has been unreachable for 5 minutes.",
		remedy: "Run `althing peers`, and notify the member's operator.",
	},
	"member.fault": {
		severity: "critical",
		summary: "A member is proven to have violated a protocol.",
		remedy: "Share the audit log entry with the other members, then run `althing compliance review`.",
	},
	"quorum.lost": {
		severity: "critical",
		summary: "No quorum has been reachable for 5 minutes.",
		remedy: "Check this node's network. Run `althing peers` to see which members are offline.",
	},
	"rounds.blocked": {
		severity: "warning",
		summary: "For 5 minutes, too few members have been reachable for rounds that need more than a quorum.",
		remedy: "Run `althing federation show` to see which members are offline, and notify their operators.",
	},
	"log.unwitnessed": {
		severity: "warning",
		summary: "A checkpoint of the audit log has lacked cosignatures for 15 minutes.",
		remedy: "See `althing audit witnesses`.",
	},
	"log.equivocation": {
		severity: "critical",
		summary: "An audit log has signed conflicting checkpoints.",
		remedy: "Run `althing audit witnesses` to see which log, and what to do.",
	},
	"messages.disputed": {
		severity: "critical",
		summary: "A member's audit log disagrees with the messages that this node received.",
		remedy: "Share the audit log entry with the other members, then run `althing compliance review`.",
	},
	"network.unencrypted": {
		severity: "critical",
		summary: "A connection to a peer is not encrypted with Noise.",
		remedy: "Stop the node, and check its installation.",
	},
	"auth.burst": {
		severity: "warning",
		summary: "More than 100 requests without a valid token arrived in one hour.",
		remedy: "Find their source, then run `althing compliance review`.",
	},
	"node.crashed": {
		severity: "warning",
		summary: "The node has restarted after a crash.",
		remedy: "Read its log, then run `althing compliance review`.",
	},
	"store.damaged": {
		severity: "critical",
		summary: "The store is damaged.",
		remedy: "Check the disk, and run `althing audit verify`.",
	},
	"disk.low": {
		severity: "warning",
		summary: "Less than 5 GiB of disk space is free.",
		remedy: "Free space, or move the data directory.",
	},
	"disk.full": {
		severity: "critical",
		summary: "Less than 0.5 GiB of disk space is free.",
		remedy: "Free up space now. The node pauses its jobs when it cannot write.",
	},
	"clock.off": {
		severity: "warning",
		summary: "The clock has jumped, or differs from the other members' clocks.",
		remedy: "Synchronize the clock with NTP. See `althing doctor`.",
	},
	"backup.old": {
		severity: "warning",
		summary: "No backup was made in the last 7 days.",
		remedy: "Run `althing backup`.",
	},
	"key.old": {
		severity: "warning",
		summary: "The federation's key has not been refreshed in a year.",
		remedy: "Run `althing keys refresh`.",
	},
	"key.renewal_overdue": {
		severity: "critical",
		summary: "A refresh of the key shares is overdue, so the old shares are still valid.",
		remedy: "Run `althing keys show` to see why it is due, and `althing peers` to see who is offline.",
	},
	"key.repair_waiting": {
		severity: "warning",
		summary: "A member has requested recovery of its key share.",
		remedy: "Confirm with its operator that its node was not compromised, then run `althing keys approve`.",
	},
	"key.conflict": {
		severity: "critical",
		summary: "A quorum signed a key epoch that this node rejects.",
		remedy:
			"Stop encrypting files to the federation. Compare the output of `althing keys show` with the other members.",
	},
	"privacy.violated": {
		severity: "critical",
		summary: "An audit or the ledger contradicts a privacy guarantee.",
		remedy: "Stop releases with `althing budget freeze`. See `althing compliance status`.",
	},
	"safeguard.failed": {
		severity: "critical",
		summary: "A check of the audit log, the store's encryption or a cryptographic self-test is failing.",
		remedy: "See `althing compliance status`.",
	},
	"check.failed": {
		severity: "info",
		summary: "A compliance check is failing.",
		remedy: "See `althing compliance status`.",
	},
	"check.stalled": {
		severity: "warning",
		summary: "An automatic check of the ledger, the audit log or compliance cannot run, or is behind.",
		remedy: "Run `althing doctor` to see which, and read the node's log.",
	},
	"attestation.expiring": {
		severity: "warning",
		summary: "An attestation expires within 30 days, or has expired.",
		remedy: "Renew it with `althing compliance attest`.",
	},
	"agreement.expiring": {
		severity: "warning",
		summary: "The agreement with a member expires within 30 days, or has expired.",
		remedy: "Record the next one with `althing compliance agreement`.",
	},
	"retention.ending": {
		severity: "warning",
		summary: "A dataset's retention period ends within 30 days, or has ended.",
		remedy: "Remove the dataset, or run `althing compliance processing DATASET --retain-until DATE`.",
	},
	"deadline.near": {
		severity: "warning",
		summary: "The legal deadline of a data subject request is within 7 days.",
		remedy: "Answer the request, then run `althing compliance request close`.",
	},
	"deadline.missed": {
		severity: "critical",
		summary: "The legal deadline of a data subject request has passed.",
		remedy: "Answer the request, then run `althing compliance request close`.",
	},
	"route.failing": {
		severity: "warning",
		summary: "An alert route has been failing for 10 minutes.",
		remedy: "Run `althing alert list` to see why. Fix the route, then run `althing alert retry`.",
	},
	"monitor.failing": {
		severity: "warning",
		summary: "The node has been unable to check for some alerts for 10 minutes.",
		remedy: "Run `althing doctor`, and search the node's log for `a source of alerts`.",
	},
	test: { severity: "info", summary: "This is a test of an alert route.", remedy: "No action is needed." },
} as const satisfies Record<string, { severity: Severity; summary: string; remedy: string }>;

export type Rule = keyof typeof RULES;
export const RULE_NAMES = Object.keys(RULES) as [Rule, ...Rule[]];
