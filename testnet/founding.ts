/** Through the admin RPC, as people would do it: the federation is founded, the others invited and admitted. */
import { AlthingError } from "../crypto/error.ts";
import type { JobTraits } from "../src/jobs/technique.ts";
import type { RobustnessChoice } from "../src/robustness/robustnessChoice.ts";
import { selectionLeavesOut } from "../src/robustness/spectralSelection.ts";
import type { Daemon } from "./daemon.ts";
import { until } from "./deadline.ts";
import type { Reporter } from "./reporter.ts";

const FEDERATION = "demo";
const ADMISSION_TIMEOUT_MS = 90_000;
const LINKS_TIMEOUT_MS = 60_000;

/** What the charter has to allow. */
export interface FoundedFor {
	readonly traits: Pick<JobTraits, "promise" | "cohortSize">;
	readonly training?: { readonly name?: string; readonly robustness?: RobustnessChoice | undefined };
}

/**
 * Rules for a federation of this size: one member of three and more may always be away, of every cohort where the job has cohorts,
 * or left out by the job's robustness, and the job fits the privacy floor. Of cohorts as small as those here no
 * more than one member can be assumed corrupt.
 */
function rulesFor(members: number, { traits, training }: FoundedFor): Record<string, unknown> {
	const { promise, cohortSize } = traits;
	const leftOut = leftOutBy(training?.robustness);
	const summed = Math.min(cohortSize ?? members, members);
	const surviving = (summed - leftOut) / summed;
	return {
		minimumCohort: Math.min(3, members),
		minimumSurvivorFraction: surviving > 0.5 ? Math.min(0.8, surviving) : 1,
		...(cohortSize === undefined ? {} : { assumedCorruptFraction: 1 / members }),
		privacyFloor:
			promise === undefined
				? { requireDifferentialPrivacy: false, techniques: ["none"] }
				: { maximumEpsilon: Math.max(8, promise.epsilon), techniques: [promise.mechanism] },
	};
}

/** Members that a round may be without because of the job's robustness, or one that is away. */
function leftOutBy(robustness: RobustnessChoice | undefined): number {
	if (robustness?.mode === "strict") return selectionLeavesOut(robustness.attackers);
	if (robustness?.mode === "reputation") return robustness.attackers;
	return 1;
}

/** Founds the federation at the first node and brings the others in, all at once. */
export async function foundFederation(
	daemons: readonly Daemon[],
	job: FoundedFor,
	reporter: Reporter,
	signal: AbortSignal,
): Promise<void> {
	const [founder, ...others] = daemons as [Daemon, ...Daemon[]];
	const { id } = await founder.client.call("federation.create", {
		name: FEDERATION,
		rules: rulesFor(daemons.length, job),
	});
	reporter.say(
		"federation.founded",
		`${founder.name} founded federation ${FEDERATION} (${id.slice(0, 12)}) and invites the others`,
		{
			organization: founder.name,
			federation: id,
		},
	);
	await Promise.all(
		others.map(async ({ name, client }) => {
			const { ticket } = await founder.client.call("federation.invite", { organization: name });
			await client.call("federation.join", { ticket });
		}),
	);
	// In turn, the founder first: being asked takes the nodes time too.
	for (const daemon of daemons) await untilAdmitted(daemon, daemons.length, signal);
	const { charterVersion, quorum, corruption, mayBeDown } = await founder.client.call("federation.show", {});
	reporter.say(
		"federation.complete",
		`All ${daemons.length} are members (charter version ${charterVersion}): f = ${corruption}, quorum ${quorum}, ${mayBeDown} may be down`,
		{ members: daemons.length, charterVersion, corruption, quorum, mayBeDown },
	);
}

async function untilAdmitted(daemon: Daemon, members: number, signal: AbortSignal): Promise<void> {
	let known = "it knows of no federation yet";
	await until(
		async () => {
			try {
				const view = await daemon.client.call("federation.show", {});
				known = `it is a ${view.standing} and knows ${view.members.length} members`;
				return view.standing === "member" && view.members.length === members ? true : undefined;
			} catch (error) {
				if (error instanceof AlthingError && error.code === "federation.none") return undefined;
				throw error;
			}
		},
		{
			what: `${daemon.name} to be admitted and know all ${members} members`,
			timeoutMs: ADMISSION_TIMEOUT_MS,
			signal,
		},
		() => known,
	);
}

/** Waits until every node has a link to every other: found through the one bootstrap address. */
export async function linkedUp(daemons: readonly Daemon[], signal: AbortSignal): Promise<void> {
	for (const daemon of daemons) {
		let missing: string[] = [];
		await until(
			async () => {
				const { members } = await daemon.client.call("federation.show", {});
				missing = members.filter(({ connected, self }) => !connected && !self).map((m) => m.organization);
				return missing.length === 0 ? true : undefined;
			},
			{ what: `${daemon.name} to be linked to all members`, timeoutMs: LINKS_TIMEOUT_MS, signal },
			() => `it has no link to ${missing.join(", ")}`,
		);
	}
}
