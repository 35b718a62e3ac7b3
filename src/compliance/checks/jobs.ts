/** Job checks: approval, privacy guarantees, releases and their budget charges. */

import type { Entry } from "../../audit/entry.ts";
import type { StandingUse } from "../../audit/entryTypes/approvals.ts";
import { actorText } from "../actorText.ts";
import type { Activity, RoundRule } from "../evidence/activity.ts";
import { counted, quoted, sentence } from "../sentences.ts";
import { type Case, type Check, type Examined, judged, named, unknown } from "./check.ts";

export const NO_JOB = "No job ran in scope.";
export const DECISION_LOST =
	"ran after the backup from which this node was restored, so the log lacks the decision on it";
const AUDIT_VALID_DAYS = 365;
const LEDGER = "the budget ledger";

/** @param judge returns no case for a job that the rule does not apply to */
export function eachJob(
	judge: (job: Activity, proposed: Entry<"job.proposed">, examined: Examined) => Case | readonly Case[],
): Check["cases"] {
	return (examined) =>
		examined.activities.flatMap((job) => {
			if (job.missed !== undefined && job.accepted === undefined)
				return unknown(job.name, DECISION_LOST, job.missed);
			if (job.proposed !== undefined) return judge(job, job.proposed, examined);
			const isJob = job.starts.length > 0 || job.uses.some(({ facts }) => facts.use === "job");
			return isJob ? unknown(job.name, "has no proposal in the log", job.worked?.first) : [];
		});
}

const BROKEN_RULES: Readonly<Record<RoundRule, string>> = {
	withinLimit: "took its account over the budget",
	paid: "released a result without a valid charge",
	cohort: "revealed a sum with too few contributors",
	useLogged: "released a result before its use of records was logged",
};

function tallied({ name, tallies }: Activity, rule: RoundRule): Case[] {
	const tally = tallies[rule];
	if (tally === undefined) return [];
	const { brokenAt: index, range } = tally;
	if (index === undefined) return [judged(name, false, range)];
	return [judged(name, `${BROKEN_RULES[rule]}, first at entry ${index}`, { index })];
}

function eachRound(rule: RoundRule): Check["cases"] {
	return ({ activities }) => activities.flatMap((activity) => tallied(activity, rule));
}

/**
 * Whether guessing every canary correctly would refute the claim. Under epsilon-DP, a guess is correct with
 * probability at most e^epsilon / (1 + e^epsilon) (Steinke, Nasr and Jagielski, "Privacy Auditing with One
 * (1) Training Run").
 */
function hasPower({ facts }: Entry<"observed.attack">): boolean {
	if (facts.inconclusive) return false;
	return (1 + Math.exp(-facts.claimedEpsilon)) ** -facts.canaries < facts.significance;
}

function audits(attacker: "sums" | "model"): Check["cases"] {
	return ({ log, activities }) =>
		[...new Set(activities.flatMap(({ dataset }) => dataset ?? []))].map((dataset) => {
			const recent = log
				.all("observed.attack", dataset)
				.filter(({ time, facts }) => facts.attacker === attacker && log.daysSince(time) <= AUDIT_VALID_DAYS);
			// A violation takes precedence, so that repeating the attack until it fails cannot pass the check.
			const audit = recent.find(({ facts }) => facts.violated) ?? recent.findLast(hasPower) ?? recent.at(-1);
			if (audit === undefined) {
				const attacked = attacker === "sums" ? "aggregates" : "a final model";
				const reason = `has had no recent privacy audit of ${attacked}`;
				return unknown(named("dataset", dataset), reason);
			}
			const { canaries, claimedEpsilon, violated } = audit.facts;
			const extent = `(${canaries} canaries against epsilon ${claimedEpsilon.toPrecision(3)})`;
			const subject = `the audit of dataset ${quoted(dataset)} ${extent}`;
			if (!violated && !hasPower(audit))
				return unknown(subject, "had too few canaries to test that claim", audit);
			return judged(subject, violated && "refuted that claim", audit);
		});
}

/** Words a standing approval, so that nobody takes it for a review of the job itself. */
export function standingText({ id, grantedBy }: StandingUse): string {
	return `standing approval ${id}, which ${actorText(grantedBy)} granted in advance`;
}

export const jobChecks = {
	"jobs.accepted": {
		evidence: "log.job",
		text: "Before each job started or read records here, this organization accepted the specification that was proposed, by its hash.",
		none: NO_JOB,
		holds: (jobs) => `This organization accepted ${jobs} beforehand.`,
		cases: eachJob((job, proposed) => {
			const { name, accepted, starts, uses } = job;
			const problem = "ran before this organization accepted it as proposed";
			return judged(name, !job.isAcceptedBeforehand && problem, proposed, accepted, starts[0], uses[0]);
		}),
	},
	"jobs.reviewed": {
		evidence: "log.approval",
		text: "Each job that another organization proposed was accepted by a person, not by policy alone.",
		none: "No job of another organization ran in scope.",
		holds: (jobs) => `A person approved ${jobs}.`,
		cases: eachJob(({ name, accepted }, proposed, { log }) => {
			if (log.all("node.started").some(({ facts }) => facts.peer === proposed.facts.submitter.peer))
				return [];

			const standing = accepted?.facts.standingApproval;
			const isApproved = accepted?.facts.by === "person" || standing !== undefined;
			const problem = "was not approved by a person";
			return {
				...judged(name, !isApproved && problem, proposed, accepted),
				...(standing && {
					remark: sentence(`${name} was accepted under ${standingText(standing)}`),
				}),
			};
		}),
	},
	"releases.paid": {
		evidence: "log.release",
		text: "Each charge that a release refers to was logged before it and was not refunded. A differentially private job that released results has at least one release with such a charge, by reference or by round.",
		none: "Nothing was released with differential privacy in scope.",
		holds: (uses) => `The privacy budget was charged before the results of ${uses} were released.`,
		cases: ({ activities }) =>
			activities.flatMap((activity) => {
				const { name, proposed, tallies } = activity;
				const releases = tallies.useLogged?.range;
				return proposed?.facts.privacy !== undefined && releases !== undefined && tallies.paid === undefined
					? unknown(name, "has no release with a charge", releases)
					: tallied(activity, "paid");
			}),
	},
	"releases.cohort": {
		evidence: "meas.cohort",
		text: "Each securely aggregated sum that included this organization had at least as many contributors as the charter required when the job was proposed.",
		none: "No securely aggregated sum was revealed in scope.",
		holds: (jobs) => `Every sum of ${jobs} had enough contributors.`,
		cases: eachRound("cohort"),
	},
	"data.use_logged": {
		evidence: "log.data.access",
		text: "Each release with this organization's contribution follows an entry that names the dataset, and names or counts the columns read.",
		none: "Nothing was released in scope.",
		holds: (uses) => `The use of records by ${uses} was logged before any release.`,
		cases: ({ activities }) =>
			activities.flatMap((activity) => {
				const { name, uses, tallies } = activity;
				return tallies.useLogged !== undefined && uses.length === 0 && tallies.paid === undefined
					? unknown(
							name,
							"read and charged nothing here, as when a node only helps others",
							tallies.useLogged.range,
						)
					: tallied(activity, "useLogged");
			}),
	},
	"budgets.limits": {
		evidence: "log.budget",
		text: "Wherever a charge states its account's epsilon, that is within the account's limit.",
		none: "Nothing was charged in scope.",
		holds: (uses) => `The charges for ${uses} stayed within the budget.`,
		cases: eachRound("withinLimit"),
	},
	"budgets.replayed": {
		evidence: "meas.dp.recompute",
		text: "After the last work on records in scope, the whole ledger was replayed against certified rounds and executions, with no difference and no overdrawn account.",
		none: "The budget ledger has not been replayed yet.",
		holds: () => "The replay of the budget ledger found no difference and no overdrawn account.",
		cases: ({ log, activities }) => {
			const replay = log.latest("observed.ledger");
			if (replay === undefined) return [];
			const { differences, overdrawn, logSize } = replay.facts;
			if (differences + overdrawn > 0)
				return [
					judged(
						LEDGER,
						`has ${counted(differences, "difference")} and ${counted(overdrawn, "overdrawn account")}`,
						replay,
					),
				];
			return activities.some(({ worked }) => (worked?.last.index ?? 0) >= logSize)
				? [unknown(LEDGER, "has not been replayed since records were last used", replay)]
				: [judged(LEDGER, false, replay)];
		},
	},
	"privacy.audited": {
		evidence: "meas.dp.audit",
		text: `For each dataset used, a privacy audit within the last ${AUDIT_VALID_DAYS} days searched for canaries in the aggregates of a trial training run. It used enough canaries to be able to refute the claimed epsilon, and no such audit refuted it. This is not a proof of privacy.`,
		none: NO_JOB,
		holds: (audits) => `No violation was found in ${audits}.`,
		cases: audits("sums"),
	},
	"privacy.membership": {
		evidence: "meas.mia",
		text: `For each dataset used, a privacy audit within the last ${AUDIT_VALID_DAYS} days ran a membership inference attack on the final model of a trial training run. It used enough canaries to be able to refute the claimed epsilon, and no such audit refuted it. Released models are not attacked.`,
		none: NO_JOB,
		holds: (audits) => `No violation was found in ${audits}.`,
		cases: audits("model"),
	},
	"models.traced": {
		evidence: "inv.models",
		text: "Each exported model file is logged with its hash, the token that exported it, and its job's proposal.",
		none: "No model was exported in scope.",
		holds: (jobs) => `The log traces every exported file of ${jobs}.`,
		cases: ({ log, includes }) =>
			log
				.inPeriod("model.exported")
				.filter(({ job, dataset }) => includes(job, dataset))
				.map((exported) => {
					const job = log.activities.get(exported.job ?? "");
					return job?.proposed === undefined || exported.actor === undefined
						? unknown(
								named("the exported file", exported.facts.file),
								"cannot be traced to both its job and its exporter",
								exported,
							)
						: judged(job.name, false, job.proposed, exported);
				}),
	},
} satisfies Record<string, Check>;
