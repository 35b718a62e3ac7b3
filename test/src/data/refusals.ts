/** For tests that follow an error's remedy without starting a node. */
import { expect } from "vitest";
import { Message } from "../../daemon/remedies/message.ts";

/** Returns the message of the error that an action must fail with. */
export async function provoke(code: string, act: () => unknown): Promise<Message> {
	const error = await (async () => act())().then(
		() => expect.unreachable(`Expected the error ${code}`),
		(thrown: Error) => thrown,
	);
	expect(error, error.message).toMatchObject({ code });
	return new Message(code, error.message);
}
