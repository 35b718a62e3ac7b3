/** Compares the cause in a job's status with the scenario's truth. */
import type { Site } from "../runtime/index.ts";
import type { Violation } from "../scenarios/history.ts";
import { describeStatus, type OpenJob } from "./observe/survey.ts";
import type { Witness } from "./observe/witness.ts";
import { listNames } from "./observe/world.ts";
import { findMember, isStopped, mayLackBudget } from "./outlook.ts";

/** Returns what is wrong with the status of a job that does not advance. */
export function judgeCause(witness: Witness, job: OpenJob): Violation[] {
	const fail = (code: string, remark: string) => [
		{ code: `explanation.${code}`, message: `${describeStatus(job)} ${remark}` },
	];
	const { code, members } = job.now.cause;
	// health.ts judges the named pairs.
	if (code === "link_broken") return [];
	if (code === "working") return fail("working", "The job cannot advance.");
	if (code === "members_gone") return fail("never_fails", "It has not failed.");
	if (members.length === 0) return fail("nobody_named", "It names no member.");
	if (code === "members_unreachable" && members.includes(job.site.peer))
		return fail("waits_for_itself", "It names the node itself.");

	const { each, some = each } = chooseTests(witness, job);
	if (members.every(each) && members.some(some)) return [];
	const wrong = members.every(each) ? members : members.filter((peer) => !each(peer));
	const names = listNames(wrong.map((peer) => witness.traffic.findOwner(peer)));
	return fail(`false_${code}`, `That is not true of ${names}.`);
}

type Test = (peer: string) => boolean;

/** Returns what must be true of each member that the cause names, and of at least one. */
function chooseTests(witness: Witness, job: OpenJob): { each: Test; some?: Test } {
	const { world, traffic } = witness;
	const holds = (test: (site: Site) => boolean) => (peer: string) => {
		const site = findMember(job, peer);
		return site !== undefined && test(site);
	};
	const isAway = (peer: string) => !holds((site) => world.canReach(job.site, site, job.members))(peer);
	// A member's last report stands while it is away.
	const wasAlso = (test: (site: Site) => boolean) => (peer: string) => {
		const site = traffic.findOwner(peer);
		return site !== undefined && test(site);
	};

	switch (job.now.cause.code) {
		case "approval": {
			const isUndecided = holds((site) => job.views.get(site)?.decision === "pending");
			return { each: (peer) => isAway(peer) || isUndecided(peer) };
		}
		case "members_unreachable":
			return { each: isAway };
		case "members_stopped": {
			const hasStopped = (site: Site) => isStopped(witness, job, site) || !job.views.has(site);
			return { each: (peer) => isAway(peer) || wasAlso(hasStopped)(peer), some: wasAlso(hasStopped) };
		}
		case "disk_full":
			return { each: wasAlso((site) => world.listHolding(site, "fullDisk").length > 0) };
		case "no_contribution":
			return {
				each: holds(
					(site) =>
						site === job.site &&
						(mayLackBudget(witness, site) || world.listFaults(site, "flipBit").length > 0),
				),
			};
		case "consent":
			return {
				each: (peer) =>
					peer === job.site.peer && traffic.jobs.get(job.id)?.spec?.privacy?.epsilon === undefined,
			};
		case "key_shares":
			// A share is lost for good only with its member.
			return { each: () => world.listActions(undefined, "leave", "remove", "restore").length > 0 };
		case "queue":
			return { each: holds((site) => job.views.get(site)?.state === "queued") };
		default:
			// No scenario has a custom trainer or a member that cheats.
			return { each: () => false };
	}
}
