import { expect, it } from "vitest";
import { GossipPace } from "../../protocols/gossipPace.ts";

const told = (pace: GossipPace, turns: number, version?: number) =>
	Array.from({ length: turns }, () => pace.turn(() => ["a", "b", "c"], version).length).join("");

it("slows down without falling silent, and takes up the full pace with a new version", () => {
	const pace = new GossipPace();
	expect(told(pace, 19, 1)).toBe("3333331000001000001");
	expect(told(pace, 8, 2)).toBe("33333310");
});

it("keeps the full pace while the state is unsettled, and for a while after", () => {
	const pace = new GossipPace();
	told(pace, 20, 1);
	expect(told(pace, 20)).toBe("3".repeat(20));
	expect(told(pace, 8, 1)).toBe("33333310");
});
