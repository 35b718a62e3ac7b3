/** For tests that follow an error's remedy without the command line. daemon/remedies has those that need it. */
import { expect } from "vitest";
import { Message } from "../daemon/remedies/message.ts";

/** Returns the message of the error that a mistake throws. Fails unless the error has this code. */
export async function provoke(code: string, mistake: () => unknown): Promise<Message> {
	let thrown: unknown;
	try {
		await mistake();
	} catch (error) {
		thrown = error;
	}
	expect(thrown, String(thrown)).toMatchObject({ code });
	return new Message(code, (thrown as Error).message);
}

/** Returns the reason that a job was refused. Fails unless the refusal has this code. */
export function readRefusal(code: string, verdict: object | undefined): Message {
	expect(verdict, JSON.stringify(verdict)).toMatchObject({ decision: "refuse", code });
	return new Message(code, (verdict as { reason: string }).reason);
}
