/** A method that names a service gets its call, and the type of that call, from its declaration. */
import { expect, expectTypeOf, it, vi } from "vitest";
import { z } from "zod";
import type { CallContext } from "#node/api/call.ts";
import { defineMethod, type MethodContext } from "#node/rpc/registry.ts";
import type { ServicesFor } from "#node/rpc/serviceCall.ts";

const common = { summary: "", roles: [] } as const;
const nothing = z.strictObject({});
const note = z.object({ text: z.string() });
const named = z.strictObject({ name: z.string(), version: z.int().optional() });

const show = defineMethod({ ...common, name: "note.show", params: named, result: note, service: "notes" });
const remove = defineMethod({
	...common,
	name: "note.remove",
	params: named,
	result: z.object({}),
	service: "notes",
});
const list = defineMethod({
	...common,
	name: "note.list",
	params: nothing,
	result: z.object({ notes: z.array(note) }),
	service: "notes",
	operation: "all",
	resultKey: "notes",
});

const contextWith = (notes: unknown) => ({ services: { notes } }) as unknown as MethodContext;

it("passes the parameters and the context to the function that the verb names", async () => {
	const notes = { show: vi.fn(() => ({ text: "a" })) };
	const context = contextWith(notes);
	expect(await show.handler(context, { name: "n" })).toEqual({ text: "a" });
	expect(notes.show.mock.calls).toEqual([[{ name: "n" }, context]]);
	expect(notes.show.mock.contexts[0]).toBe(notes);
});

it("loads a service on demand, passes only the context if there are no parameters, and wraps the answer", async () => {
	const all = vi.fn(async () => [{ text: "a" }]);
	const context = contextWith(async () => ({ all }));
	expect(await list.handler(context, {})).toEqual({ notes: [{ text: "a" }] });
	expect(all.mock.calls).toEqual([[context]]);
});

it("answers with an empty result only after the service has succeeded", async () => {
	expect(await remove.handler(contextWith({ remove: async () => undefined }), { name: "n" })).toEqual({});
	const failing = contextWith({ remove: () => Promise.reject(new Error("refused")) });
	await expect(remove.handler(failing, { name: "n" })).rejects.toThrow("refused");
});

// `npm run types` checks these.
it("accepts only a service that fits the schemas", () => {
	type Showing = ServicesFor<typeof show>["notes"];
	expectTypeOf<{
		show(params: { name: string }, context: CallContext): { text: string };
	}>().toExtend<Showing>();
	expectTypeOf<{ find(): { text: string } }>().not.toExtend<Showing>();
	expectTypeOf<{ show(): Promise<{ text: number }> }>().not.toExtend<Showing>();
	expectTypeOf<{
		show(params: { name: string; version: number }): { text: string };
	}>().not.toExtend<Showing>();
	expectTypeOf<{ show(params: { name: string }, all?: boolean): { text: string } }>().not.toExtend<Showing>();

	type Listing = ServicesFor<typeof list, "notes">["notes"];
	expectTypeOf<() => Promise<{ all(context: CallContext): { text: string }[] }>>().toExtend<Listing>();
	expectTypeOf<() => Promise<{ all(): { notes: { text: string }[] } }>>().not.toExtend<Listing>();
});
