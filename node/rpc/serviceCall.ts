/**
 * How a method without a handler calls its service. The type of the call and the code that makes it are both derived
 * from the method's declaration, and must change together.
 */
import { z } from "zod";
import type { CallContext } from "../api/call.ts";

/** The function that answers a method: `services[service][operation]`. */
export interface ServiceTarget<
	Service extends string = string,
	Operation extends string = string,
	ResultKey extends string = string,
> {
	readonly service: Service;
	readonly operation: Operation;
	/** The only field of the method's result, if the function returns that field's value. */
	readonly resultKey: ResultKey | undefined;
}

interface Schemas {
	readonly params: z.ZodType;
	readonly result: z.ZodType;
}

type HasNoFields<Schema> = Schema extends { readonly shape: infer Shape }
	? [keyof Shape] extends [never]
		? true
		: false
	: false;

function hasNoFields(schema: z.ZodType): boolean {
	return schema instanceof z.ZodObject && Object.keys(schema.shape).length === 0;
}

type Arguments<Params> =
	HasNoFields<Params> extends true
		? [context: CallContext]
		: [params: z.output<Params>, context: CallContext];

/** A field's type, or `never` if the object has other required fields. No service can then implement the method. */
type SoleField<Value, Key extends keyof Value> = Pick<Value, Key> extends Value ? Value[Key] : never;

type Answer<Result, ResultKey> = [ResultKey] extends [never]
	? HasNoFields<Result> extends true
		? // biome-ignore lint/suspicious/noConfusingVoidType: this becomes a return type
			void
		: z.input<Result>
	: SoleField<z.input<Result>, ResultKey & keyof z.input<Result>>;

/** The function that a service needs for one method. Its arguments are checked strictly, unlike those of an interface's method. */
type Implementation<Method extends Schemas, ResultKey> = (
	...given: Arguments<Method["params"]>
) => Answer<Method["result"], ResultKey> | Promise<Answer<Method["result"], ResultKey>>;

interface ServiceMethod extends Schemas {
	readonly target: ServiceTarget;
}

type Operations<Methods extends ServiceMethod> = {
	readonly [Method in Methods as Method["target"]["operation"]]: Implementation<
		Method,
		NonNullable<Method["target"]["resultKey"]>
	>;
};

type ServiceNamed<Methods extends ServiceMethod, Name> = Operations<
	Extract<Methods, { readonly target: { readonly service: Name } }>
>;

/** The services that a union of declared methods calls. Those named in `OnDemand` are functions that load the service. */
export type ServicesFor<Methods extends ServiceMethod, OnDemand = never> = {
	readonly [Name in Methods["target"]["service"]]: Name extends OnDemand
		? () => Promise<ServiceNamed<Methods, Name>>
		: ServiceNamed<Methods, Name>;
};

type UntypedService = Readonly<Record<string, (...given: unknown[]) => unknown>>;

/**
 * Calls the function that a method names, and returns the method's result.
 * @param context its `services` must have the type that {@link ServicesFor} derives from the method
 */
export async function callService(
	method: ServiceMethod,
	context: CallContext & { readonly services: object },
	params: unknown,
): Promise<unknown> {
	const { service, operation, resultKey } = method.target;
	const given: UntypedService | (() => Promise<UntypedService>) = Reflect.get(context.services, service);
	const loaded = typeof given === "function" ? await given() : given;
	const answer = await loaded[operation]!(...(hasNoFields(method.params) ? [context] : [params, context]));
	if (resultKey !== undefined) return { [resultKey]: answer };
	return hasNoFields(method.result) ? {} : answer;
}
