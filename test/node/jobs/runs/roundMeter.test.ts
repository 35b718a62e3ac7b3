import { expect, test } from "vitest";
import { RoundMeter } from "#node/jobs/runs/roundMeter.ts";

function meterAt() {
	let nowMs = 0;
	const meter = new RoundMeter(() => nowMs);
	const spend = (seconds: number, bytes: number) => {
		nowMs += 1000 * seconds;
		meter.countSent({ body: new Uint8Array(bytes) });
	};
	return { meter, spend };
}

test("a round that is reported during the next keeps its own cost", () => {
	const { meter, spend } = meterAt();
	spend(100, 40);
	meter.endRound(0);
	spend(90, 30);
	expect(meter.take(0)).toMatchObject({ seconds: 100, bytesSent: 40 });

	spend(1, 2);
	meter.endRound(1);
	expect(meter.take(1)).toMatchObject({ seconds: 91, bytesSent: 32 });
});

test("a round without a sum costs what has been spent since the last one", () => {
	const { meter, spend } = meterAt();
	spend(5, 7);
	meter.endRound(0);
	spend(3, 4);
	meter.take(0);

	expect(meter.take(1)).toMatchObject({ seconds: 3, bytesSent: 4 });
});
