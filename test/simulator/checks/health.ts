/** Compares `althing status` and `althing doctor` with the truth about members, links and disks. */
import type { Site } from "../runtime/index.ts";
import type { Violation } from "../scenarios/history.ts";
import { listFellows, listSeats, type OpenJob } from "./observe/survey.ts";
import type { Witness } from "./observe/witness.ts";
import { ask, listNames } from "./observe/world.ts";

type Pair = readonly [Site, Site];

export async function judgeHealth(witness: Witness, open: readonly OpenJob[]): Promise<Violation[]> {
	const { world } = witness;
	const seats = await listSeats(witness);
	const violations: Violation[] = [];
	for (const [site, peers] of seats) {
		const fail = (code: string, text: string) =>
			violations.push({ code: `explanation.${code}`, message: `At ${site.name}, ${text}.` });
		const [status, doctor] = [await ask(site, "node.status", {}), await ask(site, "node.doctor", {})];
		if (status === undefined || doctor === undefined) {
			if (site.isRunning && !world.hasBadDisk(site)) fail("no_answer", "status or doctor fails");
			continue;
		}

		const members = listFellows(site, seats);
		const isPassing = (name: string) => doctor.checks.find((check) => check.name === name)?.state === "ok";
		const reached = members.filter((other) => world.canReach(site, other, members));
		const isSteady = !members.some((a) => members.some((b) => a !== b && world.isFlapping(a, b)));
		const isAgreed = [...seats.values()].every((others) => others.join() === peers.join());
		if (isSteady && isAgreed && isPassing("peers") && reached.length < peers.length)
			fail("doctor_passes_peers", `doctor passes \`peers\`, but the node reaches only ${listNames(reached)}`);
		if (!isPassing("peers") && reached.length === peers.length && isAgreed)
			fail("doctor_fails_peers", "doctor does not pass `peers`, but the node can reach every member");
		if (world.listHolding(site, "fullDisk").length > 0 && isPassing("disk"))
			fail("doctor_passes_disk", "doctor passes `disk`, which is full");
		if (world.listHolding(site, "fullDisk").length === 0 && status.diskFull !== undefined)
			fail("false_disk_full", "the status says that the disk is full, but it has space");

		const reports = [
			{ name: "the status", links: status.brokenLinks ?? [] },
			{ name: "doctor", links: doctor.checks.flatMap(({ brokenLink }) => brokenLink ?? []) },
		];
		const pairs = members.flatMap((a, index) => members.slice(index + 1).map((b): Pair => [a, b]));
		for (const pair of pairs) {
			const isBroken = !world.isLinked(...pair);
			// A member with an older charter does not accept a newcomer as its relay.
			const isKnowable = isAgreed && pair.every((end) => reached.includes(end)) && !world.isFlapping(...pair);
			const ofJobs = open.flatMap(({ site: at, status: { brokenLinks = [] }, now }) => {
				const concerns = pair.every((end) =>
					now.members.some(({ peer, part }) => peer === end.peer && part !== "rejected"),
				);
				return at === site && concerns ? { name: "a job's status", links: brokenLinks } : [];
			});
			for (const { name, links } of [...reports, ...ofJobs]) {
				const isNamed = links.some((link) =>
					link.pair.every(({ peer }) => pair.some((end) => end.peer === peer)),
				);
				if (isBroken && isKnowable && !isNamed)
					fail("pair_not_named", `${name} does not name the broken link of ${listNames(pair)}`);
				if (!isBroken && isNamed) fail("false_pair", `${name} names ${listNames(pair)}, whose link works`);
			}
		}
	}
	return violations;
}
