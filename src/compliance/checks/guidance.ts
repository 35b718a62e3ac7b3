/** The name of each check in words, and what a person can do if it does not pass. Backticks mark commands. */
import type { CheckId } from "./allChecks.ts";
import type { Ground } from "./verdict.ts";

/** A remedy is absent where only further use of the node can supply evidence. */
interface Guidance {
	readonly label: string;
	/** If the check fails. Default: {@link EXPLAIN}. */
	readonly failed?: string;
	/** If a case cannot be decided. */
	readonly unknown?: string;
	/** If there are no cases. */
	readonly none?: string;
}

const EXPLAIN = "Find the cause, and document it with any corrective action.";
const TOKENS = "Give each person an access token with the narrowest role (`althing token create`).";
const REPLACE_TOKEN = "Revoke the token, and issue a new one if it is still needed (`althing token`).";
const REVIEW = "Review these events, and record the review (`althing compliance review`).";
const ALERTS = "Configure an alert route and test it (`althing alert test`).";
const BACKUP = "Back up the node at least once a week (`althing backup`).";
const REPLAY = "Replay the budget ledger (`althing budget audit`).";
const AGREEMENTS = "Record the agreement with each other member (`althing compliance agreement`).";
const AUDIT = "Run a privacy audit of each dataset with both attackers (`althing privacy audit`).";
const POLICY = "Tighten the node's policy, or document why it is looser.";
const APPROVAL =
	"Document why this was necessary. In node.yaml, set `policy.exactDisclosures` to `require_approval` to hold every exact job for approval, even this organization's own. Turn off `policy.autoApproveJobs` to hold other members' jobs. A standing approval (`althing approval grant`) then covers a whole project.";
const COLUMNS = "Check these columns, and register the dataset without those that identify people.";
const ANSWER =
	"Answer and close any open request, and document the delay (`althing compliance request close`).";

export const COMPLETE_RECORD = "Complete the record of processing (`althing compliance processing`).";

export const GUIDANCE: Readonly<Record<CheckId, Guidance>> = {
	"access.dormant": { label: "Unused access tokens", failed: REPLACE_TOKEN, none: TOKENS },
	"access.expiry": { label: "Expiry of access tokens", failed: REPLACE_TOKEN, none: TOKENS },
	"access.failures": { label: "Refused requests", failed: REVIEW },
	"access.granted": { label: "Granted access", failed: REPLACE_TOKEN, unknown: REPLACE_TOKEN, none: TOKENS },
	"access.roles": { label: "Access roles", failed: TOKENS, none: TOKENS },
	"access.sessions": { label: "Dashboard sessions", failed: "Shorten the dashboard's session limits." },
	"alarms.reviewed": { label: "Review of alarms", failed: REVIEW },
	"alerts.tested": {
		label: "Alert routes",
		failed: "Test the route again (`althing alert test`).",
		unknown: ALERTS,
		none: ALERTS,
	},
	"backups.recent": { label: "Backups", failed: BACKUP, none: BACKUP },
	"budgets.limits": { label: "Budget limits" },
	"budgets.replayed": { label: "Replay of the budget ledger", unknown: REPLAY, none: REPLAY },
	"cryptography.known_answers": { label: "Cryptographic self-tests" },
	"data.columns": { label: "Columns read" },
	"data.hipaa_permission": { label: "Permission under HIPAA", unknown: COMPLETE_RECORD },
	"data.identifiers": { label: "Direct identifiers", failed: COLUMNS },
	"data.legal_basis": { label: "Legal basis", unknown: COMPLETE_RECORD },
	"data.purpose": {
		label: "Purpose at the time of use",
		unknown: "Document the purpose of each use that came before a purpose was stated.",
	},
	"data.register": { label: "Record of processing", unknown: COMPLETE_RECORD },
	"data.retention_kept": {
		label: "Retention",
		failed: "Remove the dataset, or state a new retention date.",
		unknown: COMPLETE_RECORD,
	},
	"data.retention_stated": { label: "Retention date", unknown: COMPLETE_RECORD },
	"data.safe_harbor": { label: "Safe harbor identifiers", failed: COLUMNS },
	"data.unchanged": {
		label: "Unchanged data files",
		failed: "Restore the file, or register the dataset again.",
	},
	"data.unlinked": { label: "Linkage of de-identified data" },
	"data.use_logged": { label: "Logged use of records" },
	"erasure.withdrawn": { label: "Erasure" },
	"jobs.accepted": { label: "Acceptance of jobs" },
	"jobs.exact_approved": { label: "Approval of exact results", failed: APPROVAL },
	"jobs.hidden_updates": { label: "Hidden contributions" },
	"jobs.private": {
		label: "Differential privacy",
		failed: APPROVAL,
		unknown: "Treat exact results as personal data until a person has assessed them.",
	},
	"jobs.reviewed": { label: "Review of others' jobs", failed: POLICY },
	"jobs.unhidden_approved": { label: "Approval of unhidden contributions", failed: APPROVAL },
	"keys.refreshed": {
		label: "Age of the federation's key",
		failed: "Refresh the key (`althing keys refresh`).",
	},
	"log.verified": {
		label: "Integrity of the audit log",
		failed: "Treat this as a security incident, and compare the log with the other members' checkpoints.",
	},
	"log.whole": { label: "Completeness of the audit log" },
	"log.witnessed": {
		label: "Witnesses of the audit log",
		failed: "Ask the other members to cosign the log (`althing audit checkpoint`).",
	},
	"members.agreements": { label: "Agreements with members", unknown: AGREEMENTS },
	"members.transfers": { label: "Transfers to members", unknown: AGREEMENTS },
	"messages.recipients": { label: "Recipients of messages" },
	"models.traced": { label: "Exported models" },
	"network.clock": { label: "Clock", failed: "Synchronize the node's clock." },
	"network.encrypted": { label: "Encrypted connections" },
	"network.rpc": {
		label: "Admin interface",
		failed: "Serve the admin interface with TLS, or only on this machine.",
	},
	"node.inventory": { label: "Inventory of the node" },
	"node.orderly": { label: "Review of crashes", failed: REVIEW },
	"organization.profile": {
		label: "Organization's profile",
		none: "Record the organization's legal name, roles and contact (`althing compliance profile`).",
	},
	"policy.data_sets": { label: "Datasets open to jobs", failed: POLICY },
	"policy.defaults": { label: "Default policy", failed: POLICY },
	"privacy.audited": { label: "Privacy audit of aggregates", unknown: AUDIT },
	"privacy.membership": { label: "Privacy audit of a model", unknown: AUDIT },
	"releases.cohort": { label: "Contributors to each sum" },
	"releases.paid": { label: "Charges for releases" },
	"reports.made": {
		label: "Earlier reports",
		failed: "Write a report at least once a year (`althing compliance report`).",
	},
	"requests.access": { label: "Access requests", failed: ANSWER },
	"requests.correction": { label: "Correction requests", failed: ANSWER },
	"requests.erasure": { label: "Erasure requests", failed: ANSWER },
	"requests.opt_out": { label: "Opt-out requests", failed: ANSWER },
	"requests.timely": { label: "Deadlines of requests", failed: ANSWER },
	"storage.passphrase": { label: "Encryption of the keystore" },
	"storage.permissions": {
		label: "File permissions",
		failed: "Remove all permissions for group and others.",
	},
	"storage.sealed": { label: "Encryption of the store" },
};

export function remedyOf(id: CheckId, ground: Ground): string | undefined {
	const { failed = EXPLAIN, unknown, none } = GUIDANCE[id];
	return {
		failed,
		will_fail: undefined,
		unknown,
		none,
		passed: undefined,
		unused: undefined,
	}[ground];
}
