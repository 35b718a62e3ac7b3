/** The frozen texts of the first wording of reports, where the second differs. wording.ts applies them. */

import type { CheckId } from "../checks/allChecks.ts";
import type { ControlTexts } from "./secondWording.ts";

export const FIRST_PHRASES = {
	notice:
		"This report says which automated checks passed and which statements are on file, by one node's audit log. It is evidence for a person's judgement: not legal advice, and not a finding that any law is kept.",
	noConcerns: "Nothing that this node can see.",
	howToVerify:
		'Ask the organization for a bundle of its log ("althing audit export"). "althing compliance verify REPORT BUNDLE" checks the log\'s signatures, makes this report again and compares every byte. It needs no node and no network. Numbers under "Entries" are places in that log.',
	whatVerifyingShows:
		"That shows that the report follows from the log, and that the log was not changed after it was signed. It cannot show that what people stated is true, or what was done outside the node.",
	epsilon:
		"Epsilon bounds what all results with differential privacy together reveal about one record. Smaller is more private. The bars count all jobs, also those outside this report. They are composed by a privacy accountant, so they are not the sum of the jobs' epsilons.",
	controls:
		'The node runs checks on its log. People give attestations for what it cannot see. A control is "checks passed" only when every check passed and every attestation is valid. A check with nothing to look at does not pass.',
	requests: "Requests of individuals",
	noRequests: "None was entered at this node. The organization may have received some elsewhere.",
} as const;

export const FIRST_CHECKS: Partial<Record<CheckId, { readonly text: string; readonly none?: string }>> = {
	"access.roles": { text: "Among the issued tokens that work, at least one has a role narrower than admin." },
	"access.expiry": { text: "Each issued token that works expires at most 90 days after it was made." },
	"access.granted": {
		text: "Each issued token that works has an entry of its creation, with the role that it has now.",
	},
	"access.dormant": { text: "Each issued token that works was made or used within 90 days." },
	"log.verified": {
		text: "The entries assessed were hashed again, and give the root of the log's tree. The node's last verification of its checkpoints did not fail, and no witness has shown it a fork or a rollback.",
	},
	"log.witnessed": {
		text: "Other members have cosigned a checkpoint, and it covers every job, question and tuning in scope whose last work is more than an hour old.",
	},
	"alerts.tested": {
		text: "Each configured alert route took its last test, at its present host and port and within 92 days. Whether a person read it is not known.",
		none: "No alert route is configured: see docs/alerts.md.",
	},
	"data.purpose": {
		text: "Whenever a job, a question or a tuning read a data set, the statement then in force named a purpose.",
	},
	"data.safe_harbor": {
		text: "No data set declared as safe harbor has a column with an English name of an identifier, a small place or a day, a feature described as a date, or an age with a bound above 90. Cells are not read.",
	},
	"data.unchanged": {
		text: "The file of each registered data set has the size and the modification time that it had when its cells were checked against its description.",
	},
	"erasure.withdrawn": {
		text: "After each order of erasure the data set is no longer registered, and was not read until it was registered anew. Files and models are not examined.",
	},
	"jobs.private": { text: "The specification of each job promises differential privacy." },
	"releases.paid": {
		text: "Each charge that a release names is earlier in the log and was not refunded. A job that promises privacy and released something has at least one release with such a charge, named or for its round.",
	},
	"releases.cohort": {
		text: "Each secure sum with this organization's contribution had at least as many organizations in it as the charter's minimumCohort when the job was proposed.",
		none: "No secure sum was opened in scope.",
	},
	"privacy.audited": {
		text: "For each data set used, canaries were sought in the sums of a trial training within 365 days, enough of them that right guesses of all would refute its claimed epsilon, and no such audit refuted it. That is no proof of privacy.",
	},
	"privacy.membership": {
		text: "For each data set used, the membership of canaries was inferred from the final model of a trial training within 365 days, enough of them that right guesses of all would refute its claimed epsilon, and no such audit refuted it. Released models are not attacked.",
	},
	"models.traced": {
		text: "Each exported file of a model is on record with its hash, the token that took it, and the proposal of its job.",
	},
	"policy.defaults": {
		text: "The policy approves no jobs, members or openings by itself, and allows a job at most epsilon 10 and delta 0.000001.",
	},
	"policy.data_sets": {
		text: "The policy lists the data sets that jobs may use, or approves no job of others by itself.",
	},
	"network.rpc": { text: "The admin RPC is configured for a unix socket, a loopback address or TLS alone." },
	"network.encrypted": {
		text: "Every connection to a peer that was open when the node last looked had negotiated Noise.",
	},
	"storage.passphrase": {
		text: "The keystore, which holds the store's key, is sealed with Argon2id at 64 MiB and 3 passes or more. The passphrase itself is not judged.",
	},
	"storage.sealed": {
		text: "Texts known to be stored (salts of the newest entries, paths of data sets) are not in the last MiB of the journal, of its archive, or of the index's eight newest files. Models, data files and results are not searched.",
	},
	"storage.permissions": {
		text: "The modes of the data directory, the keystore, the token files and the folders store and keys give nothing to group or others.",
	},
	"cryptography.known_answers": {
		text: "SHA-256, HKDF, AES-256-GCM, X25519 and Ed25519 each gave the published answer to one test vector in the running node.",
	},
};

export const FIRST_CONTROLS: Readonly<Record<string, ControlTexts>> = {
	"GDPR-07": {
		requirement:
			"People must be told about the processing and can ask for access, erasure, restriction and objection; answers are due within one month, extendable by two.",
	},
	"GDPR-18": {
		requirement:
			"A personal-data breach is notified to the authority within 72 hours of awareness unless risk is unlikely; people are told when the risk is high; processors tell controllers without undue delay; all breaches are documented.",
	},
	"GDPR-22": {
		notes:
			"The node never calls a model or a data set anonymous. Until a person has decided, treat outputs as personal data.",
	},
	"HIPAA-B01": {
		requirement:
			"An impermissible use or disclosure of unsecured information is presumed a breach unless a four-factor assessment shows low probability of compromise; individuals are told without unreasonable delay, at most sixty days after discovery; large breaches also media and HHS.",
	},
	"CCPA-01": { title: "Applicability and exemptions of each data set" },
	"CCPA-02": {
		requirement:
			"Consumers are told at or before collection what is collected, why, whether sold or shared and how long kept; use must be reasonably necessary and proportionate to the disclosed or a compatible purpose.",
	},
	"CCPA-13": { appliesWhen: "an output or data set is treated as de-identified" },
};
