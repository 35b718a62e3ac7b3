/** Agreement: members hold the same results, nothing acknowledged is lost, and every node's records verify. */
import type { Site } from "../runtime/index.ts";
import type { Check, Violation } from "../scenarios/history.ts";
import { findBadBackups, findBaselessExits, findLostActions } from "./durability.ts";
import { findUnfinishedChanges } from "./membership.ts";
import { type Sighting, Sightings } from "./observe/sightings.ts";
import { describeStatus, listSeats, type Survey } from "./observe/survey.ts";
import { awaitNone, findWitness, nameJob, type Witness } from "./observe/witness.ts";
import { ask, isUp } from "./observe/world.ts";
import { awaitJobs, findBaselessEnds } from "./progress.ts";

/** The time that members get to fetch the newest charter. */
const CHARTER_MS = 10 * 60_000;
/** A node refuses to verify its records until it has noticed that its disk has space again. */
const FREE_SPACE_MS = 60_000;
/** A write that failed just before a repair still stops its node within 10 s, and the restart follows 5 s later. */
const RESTART_MS = 20_000;

export const agreement: Check = {
	name: "agreement",
	attach(run) {
		const witness = findWitness(run);
		const sightings = new Sightings(witness);
		return async () => {
			const { world } = witness;
			await repairAll(witness);
			const unfinished = await findUnfinishedChanges(witness);
			const { survey, stalled } = await awaitJobs(witness);
			const violations: Violation[] = [
				...unfinished,
				...stalled.map((job) => ({
					code: "agreement.never_ends",
					message: `With every fault repaired, ${describeStatus(job)}`,
				})),
				...(await awaitNone(witness, () => findOldCharters(witness), CHARTER_MS)),
				...findOpposedEnds(survey),
				...findBaselessEnds(witness, survey).map((end) => ({ ...end, code: "agreement.baseless_end" })),
			];
			for (const site of world.sites) {
				violations.push(...findBaselessExits(witness, site));
				const current = await sightings.look(site, true);
				// A damaged store may lack anything, but must not show a wrong result.
				if (!isUp(site) || world.listFaults(site, "flipBit").length > 0) continue;
				const waitMs = world.listFaults(site, "fullDisk").length > 0 ? FREE_SPACE_MS : 0;
				violations.push(...(await awaitNone(witness, () => verifyRecords(site), waitMs)));
				const refusal = await findListingRefusal(witness, site);
				if (refusal !== undefined) violations.push(refusal);
				else
					violations.push(
						...findLostFacts(witness, site, [...sightings.all.values()], current),
						...findMissingModels(witness, site, [...sightings.all.values()], current),
						...(await findLostActions(witness, site)),
					);
			}
			return [
				...violations,
				...findDifferences([...sightings.all.values()]),
				...(await findBadBackups(witness)),
			];
		};
	},
};

/** Only a running node shows what it has kept. */
async function repairAll({ run, world }: Witness): Promise<void> {
	for (const fault of run.history.faults)
		if (fault.endedAtMs === undefined && fault.step.kind !== "loseDisk" && fault.step.kind !== "flipBit")
			await run.repair(fault);

	const isRecent = ({ endedAtMs = 0 }) => run.simulation.nowMs - endedAtMs < RESTART_MS;
	if (world.sites.some((site) => world.listFaults(site, "ioError").some(isRecent)))
		await run.simulation.sleep(RESTART_MS);
	for (const site of world.sites) {
		const isLost = world.isErased(site, 0) || world.listHolding(site, "loseDisk", "flipBit").length > 0;
		// A start that fails shows among the site's exits.
		if (!site.isRunning && !isLost) await site.start().catch(() => {});
	}
}

async function findListingRefusal({ traffic }: Witness, site: Site): Promise<Violation | undefined> {
	try {
		await site.call("job.list", {});
		return undefined;
	} catch (error) {
		const { code, message } = Object(error);
		const standing = (await ask(site, "federation.show", {}))?.standing;
		// A node without a federation and without jobs refuses by design.
		const hasJobs = [...traffic.jobs.values()].some(({ answers }) => answers.has(site.peer));
		if (code === "federation.not_member" && !hasJobs) return undefined;
		const name = standing === "former" ? "former_member_cannot_list" : "unreadable";
		return { code: `agreement.${name}`, message: `${site.name} cannot list its jobs: ${message} (${code})` };
	}
}

async function findOldCharters(witness: Witness): Promise<Violation[]> {
	const seats = await listSeats(witness);
	const versions = new Map<Site, number>();
	for (const site of seats.keys())
		versions.set(site, (await ask(site, "federation.show", {}))?.charterVersion ?? 0);
	const [newest, version = 0] = [...versions].sort(([, a], [, b]) => b - a)[0] ?? [];
	return [...versions].flatMap(([site, own]) => {
		const isMember = newest !== undefined && seats.get(newest)?.includes(site.peer);
		if (own === version || !isMember || witness.world.hasBadDisk(site)) return [];
		const message = `${site.name} stays at charter version ${own}, but ${newest.name} has version ${version}.`;
		return { code: "agreement.old_charter", message };
	});
}

/** Other ends can differ, because an abort, a failure and an expiry need no consensus. */
function findOpposedEnds({ views }: Survey): Violation[] {
	return [...views].flatMap(([id, ofJob]) => {
		const [completed] = [...ofJob].find(([, { state }]) => state === "completed") ?? [];
		const [rejected] =
			[...ofJob].find(([, { state, decision }]) => state === "rejected" && decision === "accepted") ?? [];
		if (completed === undefined || rejected === undefined) return [];
		const message = `${completed.name} has completed ${nameJob(id)}, which ${rejected.name} accepted and shows as rejected.`;
		return { code: "agreement.different_ends", message };
	});
}

function findDifferences(all: readonly Sighting[]): Violation[] {
	return [...Map.groupBy(all, ({ kind, subject }) => `${kind} ${subject}`)].flatMap(
		([name, [first, ...rest]]) => {
			const other = rest.find(({ value }) => value !== first!.value);
			if (other === undefined) return [];
			const message = `For the ${name}, ${first!.site.name} showed ${first!.value.slice(0, 200)}, and ${other.site.name} showed ${other.value.slice(0, 200)}.`;
			return { code: `agreement.different_${other.kind}`, message };
		},
	);
}

function findLostFacts(
	{ world }: Witness,
	site: Site,
	all: readonly Sighting[],
	current: readonly Sighting[],
): Violation[] {
	return all.flatMap(({ site: at, kind, subject, value, atMs }) => {
		if (at !== site || kind === "charter" || world.isErased(site, atMs)) return [];
		// `disk free` removes the models and rounds of ended jobs, and the answers with them.
		if (world.mayHaveFreed(site) && kind !== "charge" && value !== "completed") return [];
		if (current.some((one) => one.kind === kind && one.subject === subject)) return [];
		return {
			code: `agreement.lost_${kind}`,
			message: `${site.name} no longer shows the ${kind} ${subject}.`,
		};
	});
}

/** A member that contributed to a job's last sum and completed the job holds the last model and its evaluation. */
function findMissingModels(
	{ world }: Witness,
	site: Site,
	all: readonly Sighting[],
	current: readonly Sighting[],
): Violation[] {
	if (world.mayHaveFreed(site) || world.listActions(site, "restore").length > 0) return [];
	return current.flatMap(({ kind, job, value }) => {
		if (kind !== "result" || value !== "completed") return [];
		const findLast = (wanted: Sighting["kind"]) =>
			all
				.filter((one) => one.job === job && one.kind === wanted)
				.sort((a, b) => a.subject.localeCompare(b.subject, "en", { numeric: true }))
				.at(-1);
		const model = findLast("model");
		if (model === undefined || !findLast("sum")?.value.includes(site.peer)) return [];
		if (current.some((one) => one.kind === "model" && one.subject === model.subject)) return [];
		const message = `${site.name} has completed its job without the model ${model.subject}, which ${model.site.name} showed.`;
		return { code: "agreement.missing_model", message };
	});
}

async function verifyRecords(site: Site): Promise<Violation[]> {
	const [ledger, log] = [await ask(site, "budget.audit", {}), await ask(site, "audit.verify", {})];
	const violations: Violation[] = [];
	if (ledger === undefined || ledger.differences.length > 0) {
		const message = `The ledger of ${site.name} does not verify: ${JSON.stringify(ledger?.differences[0])}`;
		violations.push({ code: "agreement.ledger_does_not_verify", message });
	}
	if (log?.holds !== true) {
		const message = `The audit log of ${site.name} does not verify: ${JSON.stringify(log)}`;
		violations.push({ code: "agreement.log_does_not_verify", message });
	}
	return violations;
}
