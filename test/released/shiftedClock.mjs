/** Loaded before a daemon of these tests: its calendar then differs from the machine's by `?offsetMs=`. */
const offsetMs = Number(new URL(import.meta.url).searchParams.get("offsetMs"));
const machineNow = Date.now;

Date.now = () => machineNow() + offsetMs;
globalThis.Date = new Proxy(Date, {
	construct: (date, args, target) => Reflect.construct(date, args.length === 0 ? [Date.now()] : args, target),
});
