/** What alerts say. These are all the words that reach a route; causes/ has when each rule fires. */
import type { Severity } from "./alerts.ts";

export const RULES = {
	"budget.low": {
		severity: "info",
		summary: "Between 80 and 95 % of a privacy budget are spent.",
		remedy: "`althing budget tree` shows what is left.",
	},
	"budget.nearly_spent": {
		severity: "warning",
		summary: "Between 95 and 99 % of a privacy budget are spent.",
		remedy: "`althing budget tree` shows what is left.",
	},
	"budget.spent": {
		severity: "critical",
		summary: "A privacy budget is spent.",
		remedy: "Jobs that need it are refused. `althing budget report` shows what it went to.",
	},
	"budget.refused": {
		severity: "warning",
		summary: "A charge to a privacy budget was refused.",
		remedy: "Nothing was released. The audit log says who asked.",
	},
	"decision.waiting": {
		severity: "warning",
		summary: "A request waits for this organization's decision.",
		remedy: "See the dashboard, or `althing inbox`.",
	},
	"job.stuck": {
		severity: "warning",
		summary: "A job has finished no round for 30 minutes.",
		remedy: "`althing job show` says what it waits for.",
	},
	"job.failed": { severity: "warning", summary: "A job has failed.", remedy: "`althing job show` says why." },
	"member.away": {
		severity: "info",
		summary: "A member has been out of reach for 5 minutes.",
		remedy: "See `althing peers`, and tell its operator.",
	},
	"member.fault": {
		severity: "critical",
		summary: "A member is proven to have broken a protocol.",
		remedy: "Take the entry of the audit log to the other members, then `althing compliance review`.",
	},
	"quorum.lost": {
		severity: "critical",
		summary: "No quorum has been in reach for 5 minutes.",
		remedy: "Check this node's network. `althing peers` shows who is away.",
	},
	"log.unwitnessed": {
		severity: "warning",
		summary: "A checkpoint of the audit log has lacked cosignatures for 15 minutes.",
		remedy: "See `althing audit witnesses`.",
	},
	"log.equivocation": {
		severity: "critical",
		summary: "An audit log has signed checkpoints that contradict each other.",
		remedy: "`althing audit witnesses` says whose, and what to do.",
	},
	"messages.disputed": {
		severity: "critical",
		summary: "A member's audit log disagrees with the messages that arrived here.",
		remedy: "Take the entry of the audit log to the other members, then `althing compliance review`.",
	},
	"network.unencrypted": {
		severity: "critical",
		summary: "A connection to a peer was seen without Noise encryption.",
		remedy: "Stop the node, and check its installation.",
	},
	"auth.burst": {
		severity: "warning",
		summary: "More than 100 requests came without a valid token in one hour.",
		remedy: "Find their source, then `althing compliance review`.",
	},
	"node.crashed": {
		severity: "warning",
		summary: "The node has started after a crash.",
		remedy: "Read its log, then `althing compliance review`.",
	},
	"store.damaged": {
		severity: "critical",
		summary: "Damage was found in the store.",
		remedy: "Check the disk, and run `althing audit verify`.",
	},
	"disk.low": {
		severity: "warning",
		summary: "Less than 5 GiB of disk are free.",
		remedy: "Free space, or move the data directory.",
	},
	"disk.full": {
		severity: "critical",
		summary: "Less than 0.5 GiB of disk are free.",
		remedy: "Free space now: the node stops when it cannot write.",
	},
	"clock.off": {
		severity: "warning",
		summary: "The clock has jumped, or differs from the other members' clocks.",
		remedy: "Keep it with NTP. See `althing doctor`.",
	},
	"backup.old": {
		severity: "warning",
		summary: "The last backup is more than 7 days old.",
		remedy: "Run `althing backup`.",
	},
	"key.old": {
		severity: "warning",
		summary: "The federation's key was not refreshed for a year.",
		remedy: "Run `althing keys refresh`.",
	},
	"key.renewal_overdue": {
		severity: "critical",
		summary: "A renewal of the key's shares is overdue, so the old shares are still valid.",
		remedy: "`althing keys show` says why it is due, and `althing peers` who is away.",
	},
	"key.repair_waiting": {
		severity: "warning",
		summary: "A member asks for a repair of its share of the key.",
		remedy: "Confirm with its operator that its node was not broken into, then run `althing keys approve`.",
	},
	"key.conflict": {
		severity: "critical",
		summary: "A quorum signed an epoch of the key that this node refuses.",
		remedy: "Seal nothing more. Compare `althing keys show` with the other members.",
	},
	"privacy.violated": {
		severity: "critical",
		summary: "An audit or the ledger contradicts a privacy guarantee.",
		remedy: "Stop releases with `althing budget freeze`. See `althing compliance status`.",
	},
	"safeguard.failed": {
		severity: "critical",
		summary: "The audit log, the store's encryption or a cryptographic self-test fails its check.",
		remedy: "See `althing compliance status`.",
	},
	"check.failed": {
		severity: "info",
		summary: "A compliance check fails.",
		remedy: "See `althing compliance status`.",
	},
	"attestation.expiring": {
		severity: "warning",
		summary: "An attestation expires within 30 days, or has expired.",
		remedy: "Renew it with `althing compliance attest`.",
	},
	"deadline.near": {
		severity: "warning",
		summary: "The legal deadline of an individual's request is within 7 days.",
		remedy: "Answer it, then `althing compliance request close`.",
	},
	"deadline.missed": {
		severity: "critical",
		summary: "The legal deadline of an individual's request has passed.",
		remedy: "Answer it, then `althing compliance request close`.",
	},
	"route.failing": {
		severity: "warning",
		summary: "An alert route has been failing for 10 minutes.",
		remedy: "`althing alert list` says why. Mend it, then `althing alert retry`.",
	},
	test: { severity: "info", summary: "This is a test of an alert route.", remedy: "There is nothing to do." },
} as const satisfies Record<string, { severity: Severity; summary: string; remedy: string }>;

export type Rule = keyof typeof RULES;
export const RULE_NAMES = Object.keys(RULES) as [Rule, ...Rule[]];
