//! Caches public pages for a second, so a crowd that waits for a sale costs as much as one visitor.

use std::collections::HashMap;
use std::time::Duration;

use firstcome_api::Content;
use firstcome_i18n::Locale;
use parking_lot::Mutex;
use tokio::time::Instant;

const TTL: Duration = Duration::from_secs(1);
/// A page that nobody asked for in the meantime is made anew for the first who does.
const AGE_MAX: Duration = Duration::from_secs(3);
/// More pages than a shop shows at a time; when there are more, the old ones go.
const PAGES_MAX: usize = 1024;

/// Path; search text, cursor and chosen variant; language; and the version of the shop's profile.
pub(super) type Key = (String, [Option<String>; 3], Locale, u64);

/// The pages of the last seconds.
#[derive(Default)]
pub(super) struct PageCache(Mutex<HashMap<Key, Entry>>);

struct Entry {
    made_at: Instant,
    /// When somebody began to make it anew. The others get the old one meanwhile.
    renewed_at: Instant,
    page: Content,
}

impl PageCache {
    /// The page, or `None` for the one who is to make it.
    pub(super) fn get(&self, key: &Key) -> Option<Content> {
        let mut pages = self.0.lock();
        let kept = pages.get_mut(key).filter(|kept| kept.made_at.elapsed() < AGE_MAX)?;
        if kept.renewed_at.elapsed() >= TTL {
            kept.renewed_at = Instant::now();
            return None;
        }
        Some(kept.page.clone())
    }

    pub(super) fn put(&self, key: Key, page: Content) {
        let mut pages = self.0.lock();
        if pages.len() >= PAGES_MAX {
            pages.retain(|_, kept| kept.made_at.elapsed() < TTL);
        }
        if pages.len() < PAGES_MAX {
            let now = Instant::now();
            pages.insert(key, Entry { made_at: now, renewed_at: now, page });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(n: usize) -> Key {
        ("/".to_owned(), [Some(n.to_string()), None, None], Locale::ENGLISH, 0)
    }

    #[tokio::test(start_paused = true)]
    async fn after_a_second_one_visitor_makes_the_page_anew_and_the_others_get_the_old_one() {
        let (recent, page) = (PageCache::default(), Content::from("page"));
        recent.put(key(0), page.clone());
        assert_eq!(recent.get(&key(0)), Some(page.clone()));
        tokio::time::advance(TTL).await;
        assert_eq!(recent.get(&key(0)), None);
        assert_eq!(recent.get(&key(0)), Some(page));
        tokio::time::advance(AGE_MAX).await;
        assert_eq!([recent.get(&key(0)), recent.get(&key(0))], [None, None], "too old for anyone");
    }

    #[tokio::test(start_paused = true)]
    async fn there_are_not_too_many() {
        let (recent, page) = (PageCache::default(), Content::from("page"));
        for n in 0..=PAGES_MAX {
            recent.put(key(n), page.clone());
        }
        assert_eq!(recent.get(&key(PAGES_MAX)), None, "there is no room");
        tokio::time::advance(TTL).await;
        recent.put(key(PAGES_MAX), page.clone());
        assert_eq!(recent.get(&key(PAGES_MAX)), Some(page));
    }
}
