//! Tests how the leader's attempts to resize a picture are recorded and retried.

use firstcome_domain::command::*;
use firstcome_domain::image::sizes::{ImageSizes, RETRY_AFTER_MS, Size, SizeFile};
use firstcome_domain::image::{ChunkBytes, ImageChunk, ImageFormat, ImageUpload};
use firstcome_domain::kernel::version::Level;
use firstcome_domain::{Actor, ImageId, Millis};

use crate::shop::*;

const PICTURE: ImageId = ImageId::new(1);
const FILE: SizeFile = SizeFile {
    size: Size::Small,
    id: ImageId::new(2),
    format: ImageFormat::Jpeg,
    bytes: 3,
    width: 4,
    height: 5,
};

fn chunk(image: ImageId) -> ImageChunk {
    ImageChunk { image, number: 0, bytes: ChunkBytes(vec![7; 3]) }
}

fn step(step: ResizeStep) -> Action {
    Action::ImageResize(ImageResize { id: PICTURE, step })
}

fn with_picture() -> Shop {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ImageChunkPut(ImageChunkPut { chunk: chunk(PICTURE) }));
    let add = ImageAdd { id: PICTURE, format: ImageFormat::Png, bytes: 3, width: 9, height: 9 };
    shop.done(STAFF, Action::ImageAdd(add));
    shop
}

fn sizes(shop: &Shop) -> ImageSizes {
    shop.memory.all::<ImageSizes>().next().unwrap().clone()
}

#[test]
fn a_resize_that_crashes_the_leader_is_retried_once_after_a_delay() {
    let mut shop = with_picture();
    shop.refused(ADMIN, step(ResizeStep::Begin));
    for _attempt in 0..2 {
        shop.done(Actor::Node, step(ResizeStep::Begin));
        shop.refused(Actor::Node, step(ResizeStep::Begin));
        assert!(sizes(&shop).is_pending(Millis::new(shop.now)));
        shop.now += RETRY_AFTER_MS;
    }
    shop.refused(Actor::Node, step(ResizeStep::Begin));
    assert!(!sizes(&shop).is_pending(Millis::new(shop.now)));
}

#[test]
fn a_resized_picture_is_stored_only_after_its_chunks_are_uploaded() {
    let mut shop = with_picture();
    shop.done(Actor::Node, step(ResizeStep::Begin));
    shop.refused(Actor::Node, step(ResizeStep::Finish(vec![FILE])));
    // The second round is a late duplicate from a former leader.
    for _ in 0..2 {
        shop.done(Actor::Node, step(ResizeStep::Chunk(chunk(FILE.id))));
        shop.done(Actor::Node, step(ResizeStep::Finish(vec![FILE])));
    }
    shop.now += 2 * RETRY_AFTER_MS;
    shop.tick();
    shop.refused(Actor::Node, step(ResizeStep::Begin));
    let counts = |shop: &Shop| {
        let memory = &shop.memory;
        [
            memory.all::<ImageChunk>().count(),
            memory.all::<ImageUpload>().count(),
            memory.all::<ImageSizes>().count(),
        ]
    };
    assert_eq!((sizes(&shop).files, counts(&shop)), (vec![FILE], [2, 0, 1]));
    shop.done(STAFF, Action::ImageRemove(ImageRemove { id: PICTURE }));
    assert_eq!(counts(&shop), [0, 0, 0]);
    shop.refused(Actor::Node, step(ResizeStep::Begin));
}

#[test]
fn the_resized_copies_of_a_picture_are_stored_only_if_each_is_larger_than_the_previous_one() {
    for (size, expected) in
        [(Size::Thumbnail, "invalid_field"), (Size::Small, "invalid_field"), (Size::Large, "done")]
    {
        let mut shop = with_picture();
        shop.done(Actor::Node, step(ResizeStep::Begin));
        let files = vec![FILE, SizeFile { size, id: ImageId::new(3), ..FILE }];
        for file in &files {
            shop.done(Actor::Node, step(ResizeStep::Chunk(chunk(file.id))));
        }
        assert_eq!(shop.code(Actor::Node, step(ResizeStep::Finish(files))), expected, "{size:?}");
    }
}

#[test]
fn an_abandoned_resize_of_a_large_picture_is_retried_once_after_upgrading_to_feature_level_7() {
    let mut shop = Shop::at(Level::SIXTH);
    shop.done(STAFF, Action::ImageChunkPut(ImageChunkPut { chunk: chunk(PICTURE) }));
    let add =
        ImageAdd { id: PICTURE, format: ImageFormat::Jpeg, bytes: 3, width: 8_000, height: 6_000 };
    shop.done(STAFF, Action::ImageAdd(add));
    let give_up = |shop: &mut Shop| {
        shop.done(Actor::Node, step(ResizeStep::Begin));
        shop.done(Actor::Node, step(ResizeStep::Finish(Vec::new())));
        shop.refused(Actor::Node, step(ResizeStep::Begin));
    };
    give_up(&mut shop);
    shop.done(ADMIN, raise_to(7));
    give_up(&mut shop);
}

#[test]
fn a_resize_that_made_no_files_is_retried_only_if_the_picture_has_over_32_megapixels() {
    for (height, is_retried) in [(4_000, false), (4_001, true)] {
        let mut shop = Shop::empty();
        shop.done(STAFF, Action::ImageChunkPut(ImageChunkPut { chunk: chunk(PICTURE) }));
        let add =
            ImageAdd { id: PICTURE, format: ImageFormat::Jpeg, bytes: 3, width: 8_000, height };
        shop.done(STAFF, Action::ImageAdd(add));
        shop.done(Actor::Node, step(ResizeStep::Begin));
        shop.done(Actor::Node, step(ResizeStep::Finish(Vec::new())));
        let is_accepted = shop.code(Actor::Node, step(ResizeStep::Begin)) == "done";
        assert_eq!(is_accepted, is_retried, "8000 x {height}");
    }
}
