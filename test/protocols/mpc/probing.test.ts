/** A party that shares values out of range, reads what is opened, and restarts before the others see it. */
import { expect, it } from "vitest";
import { PROBER, probedSurvival } from "./probingParty.ts";

const HONEST = [0, 2];

/** The turn whose opening ends a computation with such inputs. */
function turnOfVerdict(): number {
	const { mpc } = probedSurvival(0);
	let last = 0;
	mpc.simulation.intercept(({ message }) => {
		if (message.kind === "turn") last = Math.max(last, message.turn);
		return undefined;
	});
	mpc.run(10_000);
	for (const index of HONEST)
		expect(mpc.outputs(index, "ended")).toMatchObject([
			{ code: "mpc.bad_input", cheaters: [mpc.peer(PROBER)] },
		]);
	return last;
}

it("learns the same whatever the other's table holds, and is named after four attempts", () => {
	const verdict = turnOfVerdict();
	const [ofFew, ofMany] = [1, 3].map((count) => {
		const { mpc, views } = probedSurvival(count);
		mpc.simulation.intercept(({ from, to, message }, nowMs) => {
			if (from !== mpc.peer(PROBER)) return undefined;
			const isVerdict = message.kind === "turn" && message.turn === verdict;
			if (isVerdict && to === mpc.peer(0))
				mpc.simulation.at(nowMs + 200, () => {
					mpc.crash(PROBER);
					mpc.restart(PROBER, true);
				});
			return isVerdict || message.kind === "end" ? [] : undefined;
		});
		mpc.run(20_000, () => HONEST.every((index) => mpc.outputs(index, "ended").length > 0));
		for (const index of HONEST)
			expect(mpc.outputs(index, "ended")).toMatchObject([
				{ code: "mpc.too_many_restarts", restarting: [mpc.peer(PROBER)] },
			]);
		return views;
	});
	expect(ofFew).toHaveLength(4);
	// It does read a verdict: that the honest organization's inputs are valid.
	expect(ofFew!.map((view) => view.at(-1))).toEqual(new Array(4).fill("0=0"));
	expect(ofMany).toEqual(ofFew);
});
