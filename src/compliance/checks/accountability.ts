/** Accountability checks: log integrity, alarm reviews, backups and reports. */

import type { Entry } from "../../audit/entry.ts";
import type { Evidence } from "../evidence/evidence.ts";
import { counted, minuteText, quoted } from "../sentences.ts";
import { type Case, type Check, judged, NOT_REVIEWED, unknown } from "./check.ts";

const NO_ENTRIES = "The period has no entries.";
const BACKUP_VALID_DAYS = 7;
const REPORT_VALID_DAYS = 366;

const INCIDENTS = {
	"log.alarm": "the alarm about an audit log",
	"messages.disputed": "the dispute about messages",
	"node.failed": "the fatal error",
	"node.started": "the start after a crash",
	"peer.blamed": "the proven fault of a member",
	"store.damaged": "the damage to the store",
} as const;

function reviewed(log: Evidence, entries: readonly Entry<keyof typeof INCIDENTS>[]): Case[] {
	if (log.period === undefined) return [];
	if (entries.length === 0) return [judged("the period, which has none", false, log.period)];
	return entries.map((entry) => {
		const review = log.all("compliance.reviewed").find(({ facts }) => facts.through >= entry.index);
		return judged(
			`${INCIDENTS[entry.type]} on ${minuteText(entry.time)} (entry ${entry.index})`,
			review === undefined && NOT_REVIEWED,
			entry,
			review,
		);
	});
}

function judgedByAge(log: Evidence, kind: string, time: string, validDays: number, entry: Entry): Case {
	const subject = `the ${kind} of ${minuteText(time)}`;
	const problem = `is the latest, and is more than ${validDays} days old`;
	return judged(subject, log.daysSince(time) > validDays && problem, entry);
}

export const accountabilityChecks = {
	"log.verified": {
		evidence: "meas.log.integrity",
		text: "The assessed entries were rehashed and match the log's Merkle root. The node's last verification of its checkpoints did not fail, and no witness has shown it a fork or a rollback.",
		none: "The log is empty.",
		holds: () => "The entries match the log's root hash, and the log records no failed verification.",
		// If the entries fail verification, no check runs at all (see assess.ts).
		cases: ({ log: { logSize } }) => (logSize === 0 ? [] : [judged("the log", false, [0, logSize - 1])]),
	},
	"log.witnessed": {
		evidence: "log.checkpoint",
		text: "Other members have cosigned a checkpoint that covers every job, query and tuning run in scope whose last activity is more than an hour old.",
		none: "No other member has cosigned a checkpoint.",
		holds: (checkpoint) => `The log has ${checkpoint}.`,
		cases: ({ log, activities }) => {
			const { cosigned } = log;
			if (cosigned === undefined) return [];
			const { size, witnesses } = cosigned.facts;
			const late = activities
				.map(({ worked }) => worked?.last)
				.find((last) => last !== undefined && last.index >= size && log.daysSince(last.time) > 1 / 24);
			const subject = `a checkpoint up to entry ${size - 1} that ${counted(witnesses.length, "other member")} cosigned`;
			const problem = late !== undefined && `is the latest, and does not cover entry ${late.index}`;
			return [judged(subject, problem, cosigned, late)];
		},
	},
	"log.whole": {
		evidence: "cfg.retention",
		text: "The log covers the period: it neither began on a node that had run before, nor was restored from a backup, within it.",
		none: NO_ENTRIES,
		holds: () => "The log covers the whole period.",
		cases: ({ log }) => {
			const gaps = [
				...log.inPeriod("log.began").filter(({ facts }) => facts.earlierRecords > 0),
				...log.inPeriod("backup.restored"),
			];
			if (gaps.length > 0)
				return gaps.map((gap) => unknown("the log", `has a gap before ${minuteText(gap.time)}`, gap));
			return log.period === undefined ? [] : [judged("the log", false, log.period)];
		},
	},
	"alarms.reviewed": {
		evidence: "log.incident",
		text: "Each alarm of the period (a forked or rolled-back log, disputed messages, a proven fault of a member, damage to the store) was reviewed by a person.",
		none: NO_ENTRIES,
		holds: () => "The period has no unreviewed alarm.",
		cases: ({ log }) =>
			reviewed(log, [
				...log.inPeriod("log.alarm"),
				...log.inPeriod("messages.disputed"),
				...log.inPeriod("peer.blamed").filter(({ facts }) => facts.proven),
				...log.inPeriod("store.damaged"),
			]),
	},
	"node.orderly": {
		evidence: "meas.availability",
		text: "Each fatal error and each start after a crash in the period was reviewed by a person.",
		none: NO_ENTRIES,
		holds: () => "The period has no unreviewed crash or fatal error.",
		cases: ({ log }) =>
			reviewed(log, [
				...log.inPeriod("node.failed"),
				...log.inPeriod("node.started").filter(({ facts }) => facts.afterCrash),
			]),
	},
	"node.inventory": {
		evidence: "inv.assets",
		text: "The node's release, identity and configuration at its last start are on record.",
		none: "The log has no start of the node.",
		holds: (software) =>
			`The log records the node's identity, its configuration and its release, ${software}.`,
		cases: ({ log }) => {
			const started = log.latest("node.started");
			return started === undefined ? [] : [judged(started.facts.software, false, started)];
		},
	},
	"organization.profile": {
		evidence: "cfg.org",
		text: "The organization has declared its name, its country, its legal roles and a contact.",
		none: "The organization has not recorded its profile.",
		holds: (name) => `The profile of ${quoted(name)} is on file.`,
		cases: ({ log }) => {
			const profile = log.latest("compliance.profile");
			return profile === undefined ? [] : [judged(profile.facts.name, false, profile)];
		},
	},
	"backups.recent": {
		evidence: "log.backup",
		text: `The last backup on record is at most ${BACKUP_VALID_DAYS} days old.`,
		none: "No backup is on record.",
		holds: (backup) => `The log records ${backup}.`,
		cases: ({ log }) => {
			const backup = log.latest("backup.made");
			if (backup === undefined) return [];
			const { takenAt } = backup.facts;
			return [judgedByAge(log, "backup", takenAt, BACKUP_VALID_DAYS, backup)];
		},
	},
	"reports.made": {
		evidence: "inv.docs",
		text: `A report for this law was made within ${REPORT_VALID_DAYS} days, and its hash is on record.`,
		none: "No earlier report for this law is on record.",
		byLaw: true,
		holds: (report) => `The log records ${report}.`,
		cases: ({ log, law }) => {
			const report = log.all("report.made").findLast(({ facts }) => facts.laws.includes(law));
			if (report === undefined) return [];
			return [judgedByAge(log, "report", report.time, REPORT_VALID_DAYS, report)];
		},
	},
} satisfies Record<string, Check>;
