/** Members that publish a schema and then change it, while one of them cheats. */
import { isDeepStrictEqual } from "node:util";
import { PAUSE_MS } from "#protocols/offers/exchange.ts";
import { type OfferMessage, offerMessageSchema } from "#protocols/offers/messages.ts";
import {
	OfferSimulation,
	offersWith,
	offersWithText,
	PEERS,
} from "../../protocols/offers/offerSimulation.ts";
import type { Run, Target } from "../harness/target.ts";

function start(cheaters: readonly number[], hasText: boolean): Run<OfferMessage> {
	const latestOf = (index: number) => (hasText ? offersWithText : offersWith)(100 + index);
	const simulation = new OfferSimulation();
	for (const [index, peer] of PEERS.entries()) {
		simulation.at(1, () => simulation.publish(peer, offersWith(1 + index)));
		simulation.at(3 * PAUSE_MS, () => simulation.publish(peer, latestOf(index)));
	}
	return {
		simulation,
		members: PEERS,
		restart: (index) => simulation.boot(PEERS[index]!),
		run: () => simulation.run({ untilMs: 10 * PAUSE_MS }),
		outcome(index) {
			// A cheater may show each member another list, so only honest members' lists are results.
			const authors = [...PEERS.keys()].filter((author) => author !== index && !cheaters.includes(author));
			const held = authors.map((author) => [
				author,
				simulation.machine(PEERS[index]!).offersOf(PEERS[author]!),
			]);
			return {
				state: held.every(([, offers]) => offers !== undefined) ? "done" : "running",
				results: Object.fromEntries(held),
			};
		},
		isTrue(name, offers) {
			return isDeepStrictEqual(offers, latestOf(Number(name)));
		},
	};
}

export const target: Target<OfferMessage> = {
	machines: ["offers/exchange.ts"],
	schemas: [offerMessageSchema],
	deadlineMs: PAUSE_MS,
	sampledRuns: 40,
	scenarios: [
		{
			name: "changing",
			coalitions: [[0]],
			guarantees: "result",
			start: (cheaters) => start(cheaters, false),
		},
		{
			name: "text",
			coalitions: [[0]],
			guarantees: "result",
			start: (cheaters) => start(cheaters, true),
		},
	],
};
