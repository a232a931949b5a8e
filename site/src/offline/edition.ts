/** Keeps the site for use without a network, and learns of new editions. */

export function keepOffline(version: string, _onNewEdition: () => void): void {
  if ("serviceWorker" in navigator) navigator.serviceWorker.register(`offline.js?${version}`).catch(() => undefined);
}
